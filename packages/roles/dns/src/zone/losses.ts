/** What new settings, or the end of a name server's process, take away from clients. Pure. */

import { isDeepStrictEqual } from 'node:util'
import type { DeclaredImpact } from '@hivemind/contracts'
import type { Loss, ProposedChange } from '@hivemind/role'
import { ClientFilter, LOCAL } from '../addresses.ts'
import type { Config } from '../config.ts'
import { warningOf } from '../warning-types.ts'

export function lossesOf(
  change: ProposedChange<Config>,
  before: Config,
  nodeAddresses: readonly string[] = []
): readonly DeclaredImpact[] {
  if (change.type === 'stop') {
    const time = change.withAgent ? 'until its agent is back' : 'for a moment'
    return [
      warningOf(
        'answers-stop',
        `stops the name server on ${change.node} ${time}, so DNS clients must use another server`
      )
    ]
  }
  if (change.type !== 'settings') return []
  return [
    warningOf('answers-stop', 'restarts the name servers of dns one at a time, and each is briefly unavailable'),
    ...warningOf('answers-stop', [...lostNames(before, change.config)]),
    ...lostAccess(before, change.config),
    ...warningOf('answers-stop', [...lostClients(before, change.config, nodeAddresses)])
  ]
}

const ANY_CLIENT = 'lets any client query the name servers'

const plain = (zone: string): string => zone.toLowerCase().replace(/\.$/, '')
const zonesOf = ({ zone, zones, reverse }: Config): Set<string> => new Set([zone, ...zones, ...reverse].map(plain))

function* lostNames(before: Config, after: Config): Generator<string> {
  const main = plain(before.zone)
  const kept = zonesOf(after)
  if (main !== plain(after.zone)) yield `immediately removes the node and service names under ${main}`
  for (const zone of zonesOf(before))
    if (!kept.has(zone))
      yield `stops serving the zone ${zone} and its records; add it to the "zones" setting to keep it`
}

const admitsLocalClients = ({ clients }: Config): boolean =>
  clients === undefined || clients.some(one => one === LOCAL || one.endsWith('/0'))

function* lostAccess(before: Config, after: Config): Generator<DeclaredImpact> {
  const opened = (text: string): Loss => ({
    kind: 'opens',
    name: 'dns/clients',
    text,
    remedy: 'Keep the "clients" setting.'
  })
  if (after.clients === undefined && before.clients !== undefined) yield opened(ANY_CLIENT)
  // A setting that is left out gets this value.
  else if (isDeepStrictEqual(after.clients, [LOCAL]) && !admitsLocalClients(before))
    yield opened('lets any client in a private network query the name servers')
  else if (after.clients === undefined && !isDeepStrictEqual(before.listen, after.listen))
    yield { ...opened(`${ANY_CLIENT} at their new address`), remedy: 'Restrict this with the "clients" setting.' }
  if (before.transfer.keyFile !== '' && after.transfer.keyFile === '' && after.transfer.allow.length > 0) {
    const text = `lets ${after.transfer.allow.join(', ')} transfer the zones without a key`
    yield { kind: 'opens', name: 'dns/transfer', text, remedy: 'Keep the "transfer.keyFile" setting.' }
  }
  for (const range of before.transfer.allow)
    if (!after.transfer.allow.includes(range))
      yield warningOf('answers-stop', `removes the secondary ${range} from transfer.allow`)
}

/** A list that admits not even one node often has a typo. */
function* lostClients(before: Config, { clients }: Config, nodeAddresses: readonly string[]): Generator<string> {
  if (clients === undefined || clients.includes(LOCAL) || isDeepStrictEqual(clients, before.clients)) return
  const filter = new ClientFilter(clients)
  if (!nodeAddresses.some(address => filter.allows(address)))
    yield `refuses queries from every node of the cluster, and from all other clients outside ${clients.join(', ')}`
}
