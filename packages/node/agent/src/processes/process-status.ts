/** The status of a process as a fact on its node's feed: how it is named, and how other nodes read it. */
import type { ProcessState } from '@hivemind/control'

export interface ProcessStatus {
  readonly state: ProcessState
  readonly sinceMs: number
  /** Version of the desired state that the status refers to. */
  readonly version: number
  readonly pid: number | null
  readonly ends: number
  readonly restarts?: number
  readonly problem: string
}

/** Key of the fact that holds the status of a process. */
export const statusKey = (id: string): string => `process/${id}`

const STATES: readonly unknown[] = ['STARTING', 'ONLINE', 'STOPPING', 'OFFLINE', 'FAILED']
const PROBLEM_MAX = 500

/** Read the status of a process from the facts of its node; null when it is missing or unreadable. */
export function readStatus(facts: ReadonlyMap<string, Uint8Array>, id: string): ProcessStatus | null {
  const bytes = facts.get(statusKey(id))
  if (bytes === undefined) return null
  try {
    const { state, sinceMs, version, pid, ends, restarts, problem } = JSON.parse(
      Buffer.from(bytes).toString('utf8')
    ) as Partial<ProcessStatus>
    if (state === undefined || !STATES.includes(state)) return null
    return {
      state,
      sinceMs: whole(sinceMs),
      version: whole(version),
      ends: whole(ends),
      ...(restarts !== undefined && { restarts: whole(restarts) }),
      pid: pid === undefined || pid === null ? null : whole(pid),
      problem: String(problem ?? '').slice(0, PROBLEM_MAX)
    }
  } catch {
    return null
  }
}

const whole = (value: unknown): number => (Number.isSafeInteger(value) ? Math.max(0, value as number) : 0)
