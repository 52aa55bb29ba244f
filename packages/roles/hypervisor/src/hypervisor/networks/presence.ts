/** What this node tells others about the guests that run on it: their names, and the services that they offer. Pure. */
import { guestLabel, guestNames, isMoving, type NamedGuest, SOLE_WRITER_TAG } from '@hivemind/contracts'
import type { GuestFact, MoveFact } from '../../shared/facts.ts'
import { type Declared, isReplica, withDefinition } from '../../shared/vm.ts'

/** What the health check of a guest means for its services. */
const BY_CHECK = { starting: 'unknown', healthy: 'passing', unhealthy: 'failing' } as const

/** A guest of this node, as its worker knows it. */
export interface KnownGuest {
  readonly vm: Declared
  readonly fact: Pick<GuestFact, 'state' | 'health' | 'allRestarts' | 'memoryKills'> | null
  readonly move: MoveFact | null
  readonly startedWith: Readonly<Record<string, unknown>>
}

/**
 * A guest that runs, or may be running. It has the addresses that it was started with, and the names and ports of the
 * log.
 */
export interface PresentGuest {
  readonly vm: Declared
  /**
   * A guest that is `unknown` keeps the traffic that it has, and gets no other. A `failing` one still has its names and
   * ports.
   */
  readonly health: 'passing' | 'failing' | 'unknown'
  readonly isConfirmed: boolean
}

/** Several checks list the guests every few seconds, and the records of a guest are replaced when they change. */
const started = new WeakMap<Declared, { readonly networks: unknown; readonly vm: Declared }>()

function withNetworks(logged: Declared, networks: unknown): Declared {
  const known = started.get(logged)
  if (known !== undefined && known.networks === networks) return known.vm
  const vm = withDefinition(logged, { networks, volumes: logged.volumes })
  started.set(logged, { networks, vm })
  return vm
}

export function presentGuests(guests: readonly KnownGuest[], self: string): readonly PresentGuest[] {
  return guests.flatMap(({ vm: logged, fact, move, startedWith }): readonly PresentGuest[] => {
    if (logged.parent !== self) return []
    const vm = withNetworks(logged, startedWith['networks'])
    const state = fact?.state ?? 'unknown'
    if (state === 'running' || (state === 'migrating' && move?.source === 'running'))
      return [
        { vm, health: vm.wanted === 'running' ? BY_CHECK[fact?.health ?? 'healthy'] : 'failing', isConfirmed: true }
      ]
    // A stopping guest keeps its names and ports while it finishes its requests.
    if (state === 'stopping' || state === 'restarting') return [{ vm, health: 'failing', isConfirmed: false }]
    const hasArrived = state === 'migrating' && !isMoving(vm)
    return vm.wanted === 'running' && (state === 'unknown' || hasArrived)
      ? [{ vm, health: 'unknown', isConfirmed: false }]
      : []
  })
}

const addressesOf = ({ networks }: Declared): string[] =>
  networks.map(({ address }) => address).filter(one => one !== '')

/** A replica is listed even without an address, because others wait for it after a reboot. */
export const namedGuests = (guests: readonly PresentGuest[]): readonly NamedGuest[] =>
  guests
    .filter(({ vm }) => isReplica(vm) || addressesOf(vm).length > 0)
    .map(({ vm, isConfirmed, health }) => ({
      id: vm.id,
      names: guestNames(vm.name, vm.aliases),
      addresses: addressesOf(vm),
      // Only ready replicas are confirmed, so a service's name leads to the others only while none is ready.
      isConfirmed: isConfirmed && (!isReplica(vm) || (vm.ready === true && health === 'passing'))
    }))

const isSoleWriter = ({ replica, volumes = [] }: Declared): boolean =>
  replica !== undefined && replica.concurrent !== true && volumes.some(({ readOnly }) => !readOnly)

/**
 * A node that was cut off may learn that a database was removed, and has a successor elsewhere. It stays an instance
 * until it has shut down, so that the node's balancer does not serve both. The balancer recognises such an instance by
 * `SOLE_WRITER_TAG`.
 *
 * @param before - the guests whose services were published last
 */
export const withDyingWriters = (
  present: readonly PresentGuest[],
  before: readonly PresentGuest[],
  isDying: (id: string) => boolean
): readonly PresentGuest[] => [
  ...present,
  ...before
    .filter(({ vm }) => isSoleWriter(vm) && isDying(vm.id))
    .map(({ vm }): PresentGuest => ({ vm, health: 'failing', isConfirmed: false }))
]

/** Facts for the topic `services`. A guest offers them at its first address. */
export const serviceFacts = (guests: readonly PresentGuest[]): Readonly<Record<string, unknown>> =>
  Object.fromEntries(
    guests.flatMap(({ vm, health }) =>
      addressesOf(vm)
        .slice(0, 1)
        .flatMap(address =>
          (vm.services ?? []).map(({ name, port, protocol = 'tcp' }) => [
            `service/${name}/${guestLabel(vm.id)}`,
            { port, protocol, tags: isSoleWriter(vm) ? [SOLE_WRITER_TAG] : [], address, health }
          ])
        )
    )
  )
