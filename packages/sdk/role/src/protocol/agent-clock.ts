/**
 * The agent's wall clock in a role's process. It leaves out short errors of the system clock (kernel/steady-clock.ts).
 * The agent tells its offset from the monotonic clock, which all processes of a node share. So even a process that
 * starts during such an error knows the right time.
 */

/** The agent follows smaller steps of the system clock at once. */
const STEP_MS = 10_000

let agentOffsetMs: number | undefined

const monotonicMs = (): number => Number(process.hrtime.bigint() / 1_000_000n)

export const clockOffsetOf = (now: number): number => now - monotonicMs()

export function followAgentClock(offsetMs: number | undefined): void {
  agentOffsetMs = offsetMs
}

/** Like `Date.now`, without short errors of the system clock. Use it for times that are stored or delete something. */
export function steadyNow(): number {
  const ofSystem = Date.now()
  if (agentOffsetMs === undefined) return ofSystem
  const ofAgent = agentOffsetMs + monotonicMs()
  return Math.abs(ofSystem - ofAgent) < STEP_MS ? ofSystem : ofAgent
}
