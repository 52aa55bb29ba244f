/**
 * What the code of a team's role throws may contain a password, so it is for those who may read `role logs`. Problems,
 * alerts, the log and the status that others get say only what has failed. Shipped roles word their errors for all.
 *
 * The status has the present errors. Those of tasks and updates are needed later, so the node keeps them by a subject.
 */
import { shippedRoleOf } from '@hivemind/catalogue'
import type { Role } from '@hivemind/control'
import type { LocalRoleStatus } from './local-status.ts'
import type { NodeServices } from './node-services.ts'

export const isOfTeam = ({ id, source }: Pick<Role, 'id' | 'source'>): boolean =>
  shippedRoleOf(id, source) === undefined

/** The last lines of output follow this text. */
const EXITS = /^it exited \d+ times(: it (exited with code \d+|was ended by SIG\w+))?/

/** Keep an error on this node. @returns the text for the log: `summary`, or an error that a shipped role has worded */
export type Withhold = (role: string, subject: string, error: string, summary: string) => string

export const withholding =
  ({ control, keepError }: Pick<NodeServices, 'control' | 'keepError'>): Withhold =>
  (name, subject, error, summary) => {
    const role = control().roles.get(name)
    if (role !== undefined && !isOfTeam(role) && !EXITS.test(error)) return error
    keepError(name, subject, error)
    return summary
  }

export const taskSubject = (task: string, attempt: number): string => `task ${task} ${attempt}`
export const updateSubject = (revision: number): string => `update ${revision}`
export const TEARDOWN_SUBJECT = 'teardown'

export const HIDDEN_OUTPUT = '(hidden: only operators and admins can read what a role prints or throws)'
/** Any role may print a password, and Node prints all properties of an error that ends the process. */
export const withoutOutput = (lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [HIDDEN_OUTPUT]

export const FAILED_ACTION = 'the action threw an error'
export const STOPPED_ACTION = 'it was stopped while it ran'
const FAILED_CONSUMER = 'its last attempt ended with an error'

/** The errors with which a process refuses to start. They quote what its module or its check of settings threw. */
const START_ERRORS: Readonly<Record<string, string>> = {
  HIVE_ROLE_LOAD: 'its code cannot be loaded',
  HIVE_ROLE_MANIFEST: 'its manifest is invalid',
  HIVE_ROLE_CONFIG: 'its settings cannot be used'
}

export function withoutStartError(text: string): string {
  const [code = ''] = /^HIVE_\w+(?=: )/.exec(text) ?? []
  return code in START_ERRORS ? `${code}: ${START_ERRORS[code]}` : text
}

/** Why a role could not clean up, without what it has thrown or printed. */
export const cleanupSummary = (problem: string): string =>
  problem === '' || withoutStartError(problem) !== problem ? withoutStartError(problem) : HIDDEN_OUTPUT

/** Why an update has failed, up to where the words of the role begin. */
export function updateSummary(problem: string): string {
  if (problem.startsWith('HIVE_')) return withoutStartError(problem)
  const [exits] = EXITS.exec(problem) ?? []
  return exits ?? problem.replace(/: .*/s, '')
}

/** @param status - with the summary of `RoleProgress` in place of its problem */
export const withoutErrors = ({ consumers, ...status }: LocalRoleStatus): LocalRoleStatus => ({
  ...status,
  problem: withoutStartError(status.problem),
  lastEnd: withoutStartError(status.lastEnd),
  ...(consumers && {
    consumers: consumers.map(one => (one.state === 'failing' ? { ...one, error: FAILED_CONSUMER } : one))
  })
})
