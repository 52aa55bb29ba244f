/**
 * Adjusts the services of nodes that are machines of the role `fleet`. The services of spares and of draining machines
 * are standbys. A new machine gets no traffic until its ports have been reached, and its public ports are then offered
 * at its public address.
 */
import { isDeepStrictEqual } from 'node:util'
import { includesPort, isLeaving, isUnreached, MACHINE, pickFields, readRows } from '@hivemind/contracts'
import { ipFamily, type PublishedService, type ResourceRow } from '@hivemind/role'

const STATE = pickFields(MACHINE, 'state', 'spare', 'reached', 'publicAddress', 'publicPorts')

interface Effects {
  readonly isStandby: boolean
  readonly isUnreached: boolean
  readonly publicAddress: string
  readonly publicPorts: readonly string[]
}

export class Machines {
  /** Names of the machines, which are those of their nodes, by resource. */
  readonly #names = new Map<string, string>()
  readonly #effects = new Map<string, Effects>()

  /** @param row - null for one that is gone @returns the name of the node whose services change, or null */
  set(id: string, row: ResourceRow | null): string | null {
    const name = row?.name ?? this.#names.get(id)
    if (name === undefined) return null
    const before = this.#effects.get(name)
    const after = row === null ? undefined : effectsOf(row)
    if (after === undefined) {
      this.#names.delete(id)
      this.#effects.delete(name)
    } else {
      this.#names.set(id, name)
      this.#effects.set(name, after)
    }
    return isDeepStrictEqual(before, after) ? null : name
  }

  servicesOf(node: string, services: readonly PublishedService[]): readonly PublishedService[] {
    const effects = this.#effects.get(node)
    if (effects === undefined) return services
    const { isStandby, isUnreached, publicAddress, publicPorts } = effects
    return services.map(service => {
      const isPublic = ipFamily(publicAddress) !== 0 && includesPort(publicPorts, service.port, service.protocol)
      return {
        ...service,
        standby: service.standby || isStandby,
        health: isUnreached ? 'unknown' : service.health,
        address: service.address ?? (isPublic ? publicAddress : null)
      }
    })
  }
}

function effectsOf(row: ResourceRow): Effects | undefined {
  const machine = readRows(STATE, [row])[0]?.definition
  if (machine === undefined) return undefined
  const { spare = false, publicAddress = '', publicPorts = [] } = machine
  return { isStandby: spare || isLeaving(machine), isUnreached: isUnreached(machine), publicAddress, publicPorts }
}
