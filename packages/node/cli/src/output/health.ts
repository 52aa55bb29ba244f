/** How commands show the verdict of `@hivemind/api/health`. */
import type { ClusterProblem } from '@hivemind/api'
import type { Verdict } from '@hivemind/api/health'
import { EXIT, type ExitCode } from '@hivemind/base'
import { type Paint, paint, type Style } from './terminal.ts'

export const STATE_PAINTS: Readonly<Record<Verdict['state'], Paint>> = {
  healthy: 'green', warning: 'yellow', repairing: 'yellow', joining: 'yellow', critical: 'red', degraded: 'red',
  fenced: 'red'
}

export const stateText = ({ state }: Pick<Verdict, 'state'>, style: Style): string =>
  paint(style, STATE_PAINTS[state], state.toUpperCase())

/** Types of the agents' own problems that the status has fields for, which are set without a delay. */
const IN_STATUS: ReadonlySet<string> = new Set(['no-quorum', 'capability-missing'])

/** Whether only the list of problems tells about it. */
export const isOnlyListed = ({ role, type }: ClusterProblem): boolean => role !== '' || !IN_STATUS.has(type)

/** The exit code of `status`: 7 without a quorum, 1 when this agent cannot work, and 0 also with problems. */
export function exitOfStatus ({ state, level }: Pick<Verdict, 'state' | 'level'>): ExitCode {
  if (state === 'degraded') return EXIT.degraded
  return level === 'critical' && state !== 'critical' ? EXIT.failure : EXIT.ok
}
