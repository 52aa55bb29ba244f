/** Follows machines from their order until they are ready, and writes to the log what holds them up. */
import { createHash, randomBytes } from 'node:crypto'
import type { Instance, Provider } from '@hivemind/clouds'
import { isUnreached } from '@hivemind/contracts'
import { type Obstacle, withMarks } from '../marks.ts'
import { bootMsOf, MACHINES, type MachineDefinition, type MachineRow, type Offer } from '../pool.ts'
import { hasObstacle, REASON_PREFIXES, withNewFields } from '../stored.ts'
import type { FleetContext } from '../view.ts'
import { type Delay, PortChecks } from './port-checks.ts'
import type { ProviderAccess } from './provider-access.ts'

/** A machine's `reason` is updated at most this often. The first update waits too, because a short delay is normal. */
const NOTE_MS = 15_000
/** The interval is longer if only numbers differ, because counts of seconds and attempts change all the time. */
const ALIKE_MS = 60_000
const ACTION_MS = 5_000
/** How long a machine waits for a check that its pool does not demand. */
const OPTIONAL_CHECK_MS = 90_000

/** The work that a provider does for an order after it has accepted it. */
interface Creation {
  readonly action: number
  readonly offer: Offer
  askedAt: number
}
type Checks = Pick<MachineDefinition, 'bootKey' | 'reached'>

export const newBootKey = (): string => randomBytes(24).toString('base64url')

/** Call `write` with the hash of the boot key, and with `reached: false`, which demands a check of the ports. */
export async function withChecks<Written>(key: string, write: (checks: Checks) => Promise<Written>): Promise<Written> {
  return await withNewFields({ bootKey: createHash('sha256').update(key).digest('hex'), reached: false }, write)
}

/** The reason for giving a machine up, with the last that it has reported. */
export const withReport = (reason: string, machine: MachineRow): string =>
  hasObstacle(machine, 'boot') ? `${reason}; ${machine.reason}` : reason

export class FirstBoot {
  readonly #now: () => number
  readonly #ports = new PortChecks()
  readonly #notedAt = new Map<string, number>()
  readonly #creations = new Map<string, Creation>()

  constructor(now: () => number) {
    this.#now = now
  }

  keepOnly(machines: readonly MachineRow[]): void {
    this.#ports.keepOnly(machines)
    for (const known of [this.#notedAt, this.#creations])
      for (const name of known.keys()) if (!machines.some(one => one.name === name)) known.delete(name)
  }

  follow(machine: string, action: number, offer: Offer): void {
    this.#creations.set(machine, { action, offer, askedAt: -Infinity })
  }

  /** The offer of a machine that the provider could not create after all, and why; null if that is not known. */
  async findFailure(
    { name, state }: MachineRow,
    { readAction }: Provider,
    access: ProviderAccess
  ): Promise<{ readonly offer: Offer; readonly error: string } | null> {
    const creation = state === 'booting' ? this.#creations.get(name) : undefined
    if (creation === undefined || readAction === undefined || this.#now() < creation.askedAt + ACTION_MS) return null
    creation.askedAt = this.#now()
    const action = await access.call(async () => await readAction(creation.action)).catch(() => null) // Asked again.
    if (action === null || action.isRunning) return null
    if (action.error !== null) return { offer: creation.offer, error: action.error }
    this.#creations.delete(name)
    return null
  }

  /**
   * Check the ports of a machine whose node is reachable, and write it down when they answer.
   *
   * @returns why they do not; null if they need no check; undefined if the next turn will know more
   */
  async reach(
    machine: MachineRow,
    instance: Instance | undefined,
    context: FleetContext
  ): Promise<Delay | null | undefined> {
    if (!isUnreached(machine) || !['joined', 'ready', 'draining'].includes(machine.state)) return null
    const bootMs = bootMsOf(context.view.pools.find(({ name }) => name === machine.pool))
    const hasWaited = this.#now() >= machine.since + Math.min(OPTIONAL_CHECK_MS, bootMs / 2)
    const result = await this.#ports.check({ machine, instance, hasWaited }, context)
    if (result !== null && 'reason' in result) return result
    const reason = machine.state === 'joined' ? { reason: 'its node has joined, and may get clients' } : {}
    if (result === null) context.again(Date.now() + 1_000)
    else await amend(machine, { ...result, ...reason, reached: true }, context)
    return undefined
  }

  /** Write what a machine is waiting for into its `reason`. */
  async note(machine: MachineRow, delay: Delay | null, context: FleetContext): Promise<void> {
    const { name, state, since, reason: before } = machine
    const report = context.view.bootReports.find(({ machine }) => machine === name)
    const reported: Delay | undefined = report && { reason: REASON_PREFIXES.boot + report.text, obstacle: 'boot' }
    const { reason, obstacle } = (state === 'joined' ? delay : state === 'booting' ? reported : null) ?? {}
    if (reason === undefined || reason === before) return
    const pauseMs = isAlike(reason, before) ? ALIKE_MS : NOTE_MS
    if (this.#now() < Math.max(since, this.#notedAt.get(name) ?? 0) + pauseMs) return
    this.#notedAt.set(name, this.#now())
    await amend(machine, { reason, obstacle }, context)
    context.log('info', `machine ${name} is ${state}: ${reason}`)
  }
}

const isAlike = (one: string, other: string): boolean => one.replaceAll(/\d+/g, '') === other.replaceAll(/\d+/g, '')

/** Change fields of a machine, which stays in its state. */
async function amend(
  { row }: MachineRow,
  { obstacle, ...change }: Partial<MachineDefinition> & { readonly obstacle?: Obstacle | undefined },
  { resources }: FleetContext
): Promise<void> {
  const definition = MACHINES.schema.parse({ ...row.definition, ...change })
  const grounds = { cause: row.changedIndex, reason: change.reason ?? 'its ports answer' }
  await resources.change(row, { definition, tags: withMarks(row.tags, { obstacle }) }, grounds)
}
