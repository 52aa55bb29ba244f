/**
 * A service that stops first keeps its addresses and MACs, because programs such as nginx look a name up only once.
 * Pure.
 *
 * The log changes one resource at a time, and gives an address to only one guest. So an address passes on in steps:
 * 1. When a replica has certainly ended, its network gets a *reservation*, which `placement` gives to nobody.
 * 2. The replica is removed. If it stays for a rollback or for its output, it *vacates* the address, and gets another.
 * 3. One write gives the address to the successor, and starts it.
 * 4. The reservation is dropped.
 *
 * A replica starts or goes only when its networks tell the truth about it. So one that may still run on a silent node
 * leaves no reservation, and its successor starts at once, with the address that `placement` has given it.
 */
import { isDeepStrictEqual } from 'node:util'
import { GUEST_KINDS, RESERVATIONS_MAX, type Reservation, reservationsIn, vmKeys } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { networkName, TAGS } from '../../state/names.ts'
import { listOf, type Replica } from '../../state/snapshot.ts'
import { LIMITS_MS } from '../model/clock.ts'
import { change, type Fields, type Operation, type Planned } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { isDown } from './lifecycle.ts'
import type { Service } from './update.ts'

interface Card {
  readonly network: string
  readonly address?: string
  readonly mac?: string
}
type Change = Extract<Operation, { type: 'change' }>

const cardsOf = ({ row }: Replica): readonly Card[] => listOf<Card>(row.definition['networks'])

/** Whether others may know the addresses of a replica. */
const hasUsedAddresses = ({ hasRun, row }: Replica): boolean => hasRun && row.tags[TAGS.vacated] === undefined

const isStart = (operation: Operation): operation is Change =>
  operation.type === 'change' &&
  operation.row.definition['wanted'] !== 'running' &&
  operation.fields.definition?.['wanted'] === 'running'

/** Add the steps above to the operations on an application's replicas, and hold back those that come too early. */
export function keepAddresses(
  operations: readonly Operation[],
  services: readonly Service[],
  all: readonly Replica[],
  rollout: RolloutState
): Planned {
  const replicas = new Map(all.filter(({ isJob }) => !isJob).map(one => [one.row.id, one]))
  const ledger = new Ledger(services, [...replicas.values()], rollout)
  const starting = operations.filter(isStart).flatMap(({ row }) => replicas.get(row.id) ?? [])
  const taken = new Set(
    starting
      .filter(hasUsedAddresses)
      .flatMap(cardsOf)
      .map(({ address }) => address)
  )
  const steps = operations.flatMap(operation => {
    const replica = operation.type === 'create' ? undefined : replicas.get(operation.row.id)
    if (replica === undefined || (operation.type !== 'remove' && !isStart(operation))) return operation
    if (!ledger.isSettled(replica.service)) return []
    if (operation.type === 'remove' || hasUsedAddresses(replica)) return operation
    const inherited = cardsOf(replica).flatMap(
      ({ network }) => ledger.cardsFor(replica.service, network).find(({ address }) => !taken.has(address)) ?? []
    )
    for (const { address } of inherited) taken.add(address)
    // The log refuses an address whose key a resource of another kind has, which the deployer cannot see.
    const isLate = inherited.length > 0 && rollout.clock.hasLasted(`address ${replica.row.id}`, LIMITS_MS.address)
    if (isLate) return startWith([], replica, operation)
    const holders = new Set(
      inherited.flatMap(({ address = '' }) => replicas.get(rollout.snapshot.guestAt(address)?.id ?? '') ?? [])
    )
    return holders.size > 0 ? [...holders].map(vacate) : startWith(inherited, replica, operation)
  })
  return { operations: [...ledger.operations, ...steps] }
}

const withCards = (row: ResourceRow, networks: readonly Card[], definition = row.definition): Fields => ({
  definition: { ...definition, networks },
  keys: vmKeys(row, { networks })
})

function vacate(replica: Replica): Operation {
  const { row } = replica
  const fields = withCards(
    row,
    cardsOf(replica).map(({ network }) => ({ network }))
  )
  const tags = { ...row.tags, [TAGS.vacated]: 'true' }
  return change(row, { ...fields, tags }, 'it leaves its addresses to its successor')
}

function startWith(inherited: readonly Card[], replica: Replica, start: Change): Operation {
  const { row } = replica
  const { [TAGS.vacated]: _vacated, ...tags } = start.fields.tags ?? row.tags
  const networks = cardsOf(replica).map(card => inherited.find(({ network }) => network === card.network) ?? card)
  return { ...start, fields: { ...withCards(row, networks, start.fields.definition), tags } }
}

/** The reservations of one application, and the writes that bring them up to date. */
class Ledger implements Planned {
  readonly operations: Operation[] = []
  readonly #rollout: RolloutState
  /** The services whose reservations those writes change. */
  readonly #unsettled = new Set<string>()

  constructor(services: readonly Service[], replicas: readonly Replica[], rollout: RolloutState) {
    const { name: app, snapshot } = rollout
    this.#rollout = rollout
    const hasEnded = (one: Replica): boolean =>
      (isDown(one) && one.phase !== 'lost') || (one.node !== undefined && snapshot.isFenced(one.node))
    const ended = replicas
      .filter(one => hasUsedAddresses(one) && hasEnded(one))
      .sort((one, other) => (other.row.changedIndex ?? 0) - (one.row.changedIndex ?? 0))
    const uses = services
      .filter(({ isExclusive }) => isExclusive)
      .flatMap(({ target, fallback }) => [target ?? [], fallback ?? []].flat())
      .flatMap(({ name, spec }) => spec.networks.map(one => ({ service: name, network: networkName(app, one, spec) })))
    const users = Map.groupBy(uses, ({ network }) => network)
    for (const name of new Set([...users.keys(), ...snapshot.networksReservedBy(app)])) {
      const network = snapshot.find(GUEST_KINDS.network, name)
      if (network !== undefined) this.#plan(network, new Set(users.get(name)?.map(({ service }) => service)), ended)
    }
  }

  /** @param keepers - the services that keep their address in this network */
  #plan(network: ResourceRow, keepers: ReadonlySet<string>, ended: readonly Replica[]): void {
    const { name: application, snapshot } = this.#rollout
    const stored = reservationsIn(network.definition)
    const left = ended
      .filter(({ service }) => keepers.has(service))
      .flatMap(replica =>
        cardsOf(replica).flatMap(({ network: name, address, mac }): Reservation[] =>
          name === network.name && address && mac ? [{ application, service: replica.service, address, mac }] : []
        )
      )
    const isValid = (one: Reservation): boolean =>
      keepers.has(one.service) &&
      (snapshot.guestAt(one.address) === undefined || left.some(other => isDeepStrictEqual(one, other)))
    const { kept = [], dropped = [] } = Object.groupBy(stored, one =>
      one.application !== application || isValid(one) ? 'kept' : 'dropped'
    )
    const added = left
      .filter(({ address }) => !kept.some(one => one.address === address))
      .slice(0, Math.max(0, RESERVATIONS_MAX - kept.length))
    if (added.length + dropped.length === 0) return
    for (const { service } of [...added, ...dropped]) this.#unsettled.add(service)
    const { reservations: _stored, ...settings } = network.definition
    const reservations = [...added, ...kept]
    const definition = { ...settings, ...(reservations.length > 0 && { reservations }) }
    const reason = added.length > 0 ? 'it keeps the address of a service that has stopped' : 'a reservation has ended'
    this.operations.push(change(network, { definition }, reason))
  }

  isSettled(service: string): boolean {
    return !this.#unsettled.has(service)
  }

  /** The reserved cards of a service, without those of replicas that will run again when their fenced node is back. */
  cardsFor(service: string, network: string): readonly Card[] {
    const { name: app, snapshot } = this.#rollout
    return reservationsIn(snapshot.find(GUEST_KINDS.network, network)?.definition)
      .filter(one => one.application === app && one.service === service)
      .filter(({ address }) => snapshot.guestAt(address)?.definition['wanted'] !== 'running')
      .map(({ address, mac }) => ({ network, address, mac }))
  }
}
