/** The route that lists the instances of all services, from the facts that this node stores. */
import type { ServiceInstance } from '@hivemind/api'
import { parsePeerAddress } from '@hivemind/base'
import { isUnreachable } from '@hivemind/control'
import { publishedServices, SERVICES } from '@hivemind/role/protocol'
import { parseFacts } from '../../facts/observations.ts'
import { type Handler, list } from '../service.ts'

export const listServices: Handler<'service-list'> = call => {
  const { node: { monitor }, query: { service: wanted } } = call
  const [control, published] = [call.node.control(), monitor.topic(SERVICES)]
  const items = [...control.members.values()].flatMap(({ id, name: node, addresses: [first = '127.0.0.1'] }) =>
    publishedServices({ facts: parseFacts(published.get(id)?.contents.facts ?? []) }).services
      .filter(({ name }) => wanted === undefined || name === wanted)
      .map(({ name, address, health, reason, ...rest }): ServiceInstance => ({
        service: name, node, address: address ?? parsePeerAddress(first, 1).host, ...rest,
        ...isUnreachable(control, id) ? { health: 'unknown', reason: 'its node is unreachable' } : { health, reason }
      })))
  return { ...list(call, 'ServiceInstanceList', items), complete: monitor.knowsAll }
}
