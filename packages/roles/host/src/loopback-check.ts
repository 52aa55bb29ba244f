/** Finds services that listen on 127.0.0.1 only: their checks pass, and no other node can connect. */
import { ipFamily } from '@hivemind/role'
import { ConnectProbes, type Endpoint } from '@hivemind/system'
import { readListeners } from '@hivemind/system/sockets'
import type { ServiceStatus } from './problems.ts'
import type { Health, Service } from './service.ts'

const LOOPBACK = '127.0.0.1'

export class LoopbackCheck {
  readonly #outside = new ConnectProbes()
  readonly #inside = new ConnectProbes()

  /** @param addresses - the IP addresses of this node */
  async examine(
    services: ReadonlyArray<{ readonly service: Service; readonly health: Health }>,
    addresses: readonly string[]
  ): Promise<readonly ServiceStatus[]> {
    const own = addresses.find(one => ipFamily(one) === 4) ?? addresses[0]
    const rows = services.map(row => {
      const {
        service: { address: host = own, port, protocol },
        health: { state }
      } = row
      // An address that is not that of the node may be on another machine.
      const isProbed = state === 'passing' && protocol === 'tcp' && host !== LOOPBACK && addresses.includes(host ?? '')
      return { ...row, endpoint: isProbed && host !== undefined ? { host, port } : null }
    })
    const endpoints = rows.flatMap(({ endpoint }) => endpoint ?? [])
    await this.#outside.update(endpoints, suspectsAmong(endpoints))
    const refused = endpoints.filter(endpoint => this.#outside.failureOf(endpoint).includes('ECONNREFUSED'))
    await this.#inside.update(refused.map(insideOf), refused.map(insideOf))
    return rows.map(({ endpoint, ...row }) => {
      const isInside =
        endpoint !== null && refused.includes(endpoint) && this.#inside.failureOf(insideOf(endpoint)) === ''
      return { ...row, refusedAt: isInside ? endpoint.host : null }
    })
  }
}

/**
 * The endpoints whose port is open on the loopback only. They are probed at once; frequent probes of all would fill
 * the logs of their servers. The probe still decides, because a firewall rule may lead to the port.
 */
function suspectsAmong(endpoints: readonly Endpoint[]): readonly Endpoint[] {
  if (endpoints.length === 0) return []
  const listeners = Map.groupBy(readListeners('tcp'), ({ port }) => port)
  return endpoints.filter(({ port }) => listeners.get(port)?.every(({ host }) => host === LOOPBACK || host === '::1'))
}

const insideOf = ({ port }: Endpoint): Endpoint => ({ host: LOOPBACK, port })
