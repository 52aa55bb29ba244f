/** A group of agents of one product, and what the membership bench does to them. */
import type { EventTracker } from './event-tracker.ts'

export interface MemberGroup {
  readonly product: 'hivemind' | 'serf'
  readonly tracker: EventTracker
  /** Names of running agents. */
  running(): readonly string[]
  pid(name: string): number
  /** Add agents up to a number, and wait until all know of each other. */
  grow(members: number): Promise<void>
  /** Send SIGKILL. */
  kill(name: string): void
  /** Start a killed agent again, and wait until it is a member as before. */
  restart(name: string): Promise<void>
  /** Let a member leave for good, by its own API. */
  leave(name: string): Promise<void>
  /** Whether a member can leave without preparation, unlike a voter. */
  canLeave(name: string): boolean
  /** Start an agent that does not belong to a cluster yet. */
  standby(name: string): Promise<void>
  /** Run the user's command to join. It also starts the agent unless `standby` did. */
  join(name: string): Promise<void>
  /** Send an event to all members. */
  sendEvent(from: string, name: string): Promise<void>
  /** @throws {Error} when an agent logged an error, which makes its figures meaningless */
  check(): void
  stop(): Promise<void>
}

/** A member that does not know of an event after this time has missed it. */
export const EVENT_TIMEOUT_MS = 30_000

export const otherMembers = (group: MemberGroup, name: string): readonly string[] =>
  group.running().filter(one => one !== name)

const TRIES = 3
const TRY_MS = 10_000

/** Wait until each member got a test event, so that all are connected and tracked. */
export async function waitForAll(group: MemberGroup): Promise<void> {
  let missing = group.running()
  for (let failures = 0; failures < TRIES;) {
    const name = `test${Math.random().toString(36).slice(2)}`
    const [from = ''] = group.running()
    const delivery = group.tracker.expect(`event ${name}`, missing)
    await group.sendEvent(from, name)
    const { missing: left } = await delivery.wait(TRY_MS)
    group.check()
    if (left.length === 0) return
    failures = left.length < missing.length ? 0 : failures + 1
    missing = left
  }
  throw new Error(`${group.product}: ${missing.join(', ')} got none of the last ${TRIES} events`)
}
