/**
 * Problems: what a role finds wrong with the things that it manages. `hivemind problems` lists them.
 *
 * `cause` and `remedy` are cut at 400 characters. While a role does not answer, its last problems stay listed.
 */
import * as z from 'zod'
import { describeIssue } from '../manifest/manifest.ts'

/** Worst first. */
const SEVERITIES = ['critical', 'warning', 'info'] as const
/** `critical`: users are affected. `warning`: they will be. `info`: worth a notice, and the cluster is healthy. */
export type Severity = typeof SEVERITIES[number]

/** Its type and object identify it: equal ones of several nodes are shown as one. */
export interface Problem {
  /** A word for alert rules, such as `no-instance`. */
  readonly type: string
  /** What it is about, such as `route/shop`. It becomes a label of a metric, so it must not name a user. */
  readonly object: string
  readonly severity: Severity
  /** What is wrong, and why. It should stay the same while the problem lasts. */
  readonly cause: string
  /** What to do, with the command if there is one. */
  readonly remedy: string
  /** When it began, as a Date or in milliseconds since 1970; by default when it was first reported. */
  readonly since?: Date | number
  /**
   * Objects whose problem would explain this one, which is then shown under it; the first eight count. Name a node, as
   * `node/NAME`, only if its absence is the reason: while that node is drained, this problem sends no notices.
   */
  readonly dependsOn?: readonly string[] | undefined
  /** It is about security or backups, so only an admin may mute it. */
  readonly adminOnly?: boolean | undefined
  /** Settings may cause it on purpose, as when they withdraw a permission, so it stops no update of the role. */
  readonly followsSettings?: boolean | undefined
}

/** Longer texts are cut. */
const PROBLEM_TEXT_MAX = 400
const OBJECT_MAX = 160
const DEPENDENCIES_MAX = 8
/** How many problems of a role on one node are listed, worst first. The others are only counted. */
export const ROLE_PROBLEMS_MAX = 100
/** The last time that ISO 8601 writes with four digits. */
const TIME_MS_MAX = 253_402_300_799_000

/** Collapse a text into one line, and truncate it with an ellipsis. */
export function oneLine (text: string, max = PROBLEM_TEXT_MAX): string {
  const line = text.slice(0, 8 * max).replace(/[\s\p{Cc}]+/gu, ' ').trim()
  return (line.length <= max ? line : `${line.slice(0, max - 3)}...`).toWellFormed()
}

const line = (max: number) => z.string().min(1).transform(text => oneLine(text, max))
const time = z.union([z.date(), z.number()]).transform(given => Math.round(Number(given)))
  .pipe(z.number().min(0).max(TIME_MS_MAX))

/** A problem as it travels between processes and nodes. */
const problem = z.object({
  type: z.string().regex(/^[a-z][a-z0-9-]{0,47}$/, 'expected a word of lower-case letters, digits and dashes'),
  object: line(OBJECT_MAX),
  severity: z.enum(SEVERITIES),
  cause: line(PROBLEM_TEXT_MAX),
  remedy: line(PROBLEM_TEXT_MAX),
  since: time.optional(),
  dependsOn: z.array(line(OBJECT_MAX)).transform((all): readonly string[] => all.slice(0, DEPENDENCIES_MAX)).optional(),
  adminOnly: z.boolean().optional()
})
export type CheckedProblem = z.output<typeof problem>

/** For the agent: what a role process has sent, and what another node has published. Both throw when it is invalid. */
export const parseProblems = (sent: unknown): readonly CheckedProblem[] =>
  z.array(problem).max(ROLE_PROBLEMS_MAX + 1).parse(sent)
export const parseNodeProblems = (published: unknown): Array<CheckedProblem & { role: string, since: number }> =>
  nodeProblems.parse(published)

const nodeProblems = z.array(problem.extend({ role: z.string().regex(/^[a-z0-9-]{0,63}$/), since: time }))

const bySeverity = (one: Pick<Problem, 'severity'>, other: Pick<Problem, 'severity'>): number =>
  SEVERITIES.indexOf(one.severity) - SEVERITIES.indexOf(other.severity)

/** Check what the `problems` of a role returned, and limit their number. @throws when one is invalid */
export function readProblems (role: string, given: unknown): readonly CheckedProblem[] {
  const { data, error } = z.array(problem).safeParse(given)
  if (error !== undefined) throw new Error(`problems: ${describeIssue(error)}`)
  const sorted = data.toSorted((one, other) => bySeverity(one, other) || one.object.localeCompare(other.object))
  const next = sorted[ROLE_PROBLEMS_MAX]
  return next === undefined ? sorted : [...sorted.slice(0, ROLE_PROBLEMS_MAX), {
    type: 'more-problems', object: `role/${role}`, severity: next.severity,
    cause: `role ${role} has ${sorted.length - ROLE_PROBLEMS_MAX} more problems than are listed`,
    remedy: 'Repair the listed ones. The lists of the role show all.'
  }]
}
