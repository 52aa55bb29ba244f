/**
 * Problems: what a role finds wrong with the things that it manages. `hivemind problems` lists them.
 *
 * This file checks and limits them where they pass between processes and nodes.
 */
import { defineProblem, MORE_PROBLEMS, type ProblemFields, problemFactory, remedyText, type Step } from '@hivemind/base'
import * as z from 'zod'
import { describeIssue } from '../manifest/manifest.ts'
import { SCHEDULE_FAILED } from './schedule-problem.ts'

/** Worst first. */
const SEVERITIES = ['critical', 'warning', 'info'] as const

export interface Problem extends ProblemFields {
  /** When it began, as a Date or in milliseconds since 1970; by default when it was first reported. */
  readonly since?: Date | number
}

/** Longer texts are cut. */
const PROBLEM_TEXT_MAX = 400
/** The characters of a remedy's steps as JSON. All problems of a role must fit into one line to its agent. */
const STEPS_SIZE_MAX = 3_000
const OBJECT_MAX = 160
const DEPENDENCIES_MAX = 8
/** How many problems of a role on one node are listed, worst first. The others are only counted. */
export const ROLE_PROBLEMS_MAX = 100
/** The last time that ISO 8601 writes with four digits. */
const TIME_MS_MAX = 253_402_300_799_000

/** Collapse a text into one line, and truncate it with an ellipsis. */
export function oneLine(text: string, max = PROBLEM_TEXT_MAX): string {
  const line = text
    .slice(0, 8 * max)
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim()
  return (line.length <= max ? line : `${line.slice(0, max - 3)}...`).toWellFormed()
}

const line = (max: number) =>
  z
    .string()
    .min(1)
    .transform(text => oneLine(text, max))
const time = z
  .union([z.date(), z.number()])
  .transform(given => Math.round(Number(given)))
  .pipe(z.number().min(0).max(TIME_MS_MAX))

const MORE_STEPS: Step = { text: 'More steps will be shown when these are done.' }

/** The first steps that fit. A step is never cut, because half a command may do something else than the whole. */
function fitting(steps: readonly Step[]): readonly Step[] {
  let size = 0
  const excess = steps.findIndex(one => {
    size += JSON.stringify(one).length
    return size > STEPS_SIZE_MAX
  })
  return excess < 0 ? steps : excess === 0 ? [] : [...steps.slice(0, excess), MORE_STEPS]
}

/** A terminal would act on a control character in a pasted command. */
const word = z.string().regex(/^\P{C}*$/u)
const step = z.object({ text: line(STEPS_SIZE_MAX), command: z.array(word).min(1).optional() })

/** A problem as it travels between processes and nodes. */
const fields = z.object({
  type: z.string().regex(/^[a-z][a-z0-9-]{0,47}$/, 'expected a word of lower-case letters, digits and dashes'),
  object: line(OBJECT_MAX),
  severity: z.enum(SEVERITIES),
  cause: line(PROBLEM_TEXT_MAX),
  remedy: line(PROBLEM_TEXT_MAX),
  since: time.optional(),
  dependsOn: z
    .array(line(OBJECT_MAX))
    .transform((all): readonly string[] => all.slice(0, DEPENDENCIES_MAX))
    .optional(),
  adminOnly: z.boolean().optional(),
  // A role may have used these names for fields of its own, so another form does not make its problem invalid.
  steps: z.array(step).transform(fitting).catch([]).optional(),
  impact: z.enum(['outage', 'aside']).optional().catch(undefined),
  hidesOthers: z.boolean().optional().catch(undefined)
})

/** Steps take the place of the remedy, so that the two cannot disagree. */
function withWholeRemedy<Read extends z.output<typeof fields>>(read: Read): Read {
  const { steps = [], ...plain } = read
  return steps.length === 0 ? (plain as Read) : { ...read, remedy: remedyText(steps) }
}

const problem = fields.extend({ afterMs: z.number().min(0).optional().catch(undefined) }).transform(withWholeRemedy)
export type CheckedProblem = z.output<typeof problem>

/** For the agent: what a role process has sent, and what another node has published. Both throw when it is invalid. */
export const parseProblems = (sent: unknown): readonly CheckedProblem[] =>
  z
    .array(problem)
    .max(ROLE_PROBLEMS_MAX + 1)
    .parse(sent)
export const parseNodeProblems = (published: unknown): Array<CheckedProblem & { role: string; since: number }> =>
  nodeProblems.parse(published)

const nodeProblems = z.array(
  fields.extend({ role: z.string().regex(/^[a-z0-9-]{0,63}$/), since: time }).transform(withWholeRemedy)
)

const bySeverity = (one: Pick<Problem, 'severity'>, other: Pick<Problem, 'severity'>): number =>
  SEVERITIES.indexOf(one.severity) - SEVERITIES.indexOf(other.severity)

/** Makes the problems that the SDK adds to those of a role. */
export const sdkProblem = problemFactory({
  'more-problems': MORE_PROBLEMS,
  'schedule-failed': SCHEDULE_FAILED,
  'role-failing': defineProblem({
    about: ['role'],
    severity: 'critical',
    meaning: "The role's health check fails. This is used only to evaluate an update, and is never listed.",
    cause: (failure: string) => failure,
    remedy: () => [{ text: 'Correct the role, and update it again.' }]
  })
})

/** The position of an invalid problem in its list does not tell the author which one it is. */
function culpritOf(given: unknown, { issues: [first] }: z.ZodError): string {
  const { type, object } = Object(Object(given)[first?.path[0] ?? ''])
  return typeof type === 'string' && typeof object === 'string' ? `, in the problem ${type} of ${object}` : ''
}

/** Check what the `problems` of a role returned, and limit their number. @throws when one is invalid */
export function readProblems(role: string, given: unknown): readonly CheckedProblem[] {
  const { data, error } = z.array(problem).safeParse(given)
  if (error !== undefined) throw new Error(`problems: ${describeIssue(error)}${culpritOf(given, error)}`)
  const sorted = data.toSorted((one, other) => bySeverity(one, other) || one.object.localeCompare(other.object))
  const next = sorted[ROLE_PROBLEMS_MAX]
  if (next === undefined) return sorted
  const rest = { owner: `role ${role}`, count: sorted.length - ROLE_PROBLEMS_MAX, severity: next.severity }
  return [...sorted.slice(0, ROLE_PROBLEMS_MAX), problem.parse(sdkProblem('more-problems', `role/${role}`, rest))]
}

/** What the agent is told. If some problems are invalid, a last entry says why, and the valid ones still count. */
export type ProblemReport = ReadonlyArray<CheckedProblem | { readonly unknown: string }>

/** @param added - those of the SDK, which count towards the same limit */
export function reportProblems(role: string, given: unknown, added: readonly Problem[] = []): ProblemReport {
  try {
    return readProblems(role, Array.isArray(given) ? [...given, ...added] : given)
  } catch (error) {
    if (!Array.isArray(given)) throw error
    const valid = given.filter(one => problem.safeParse(one).success)
    return [...readProblems(role, [...valid, ...added]), { unknown: (error as Error).message }]
  }
}
