/**
 * What the command line and the console add to the problem of a failing service: the line of its output that tells why,
 * and the ways back. Output may be confidential, while problems are open to all viewers and go into alerts. So each
 * reader asks for it with its own rights.
 *
 * Pure: the caller sends the asks. A browser loads this file, so it imports no schema.
 */
import { remedyText, type ShownStep } from '@hivemind/base/problems'
import type { LogLine, LogPlaces } from '../applications/logs.ts'

export { decidingLines } from './deciding-line.ts'
export { type ErrorRequest, type RoleSymptom, roleErrorLine, roleErrorRequest } from './role-errors.ts'

/** The limits of one list of problems, however many replicas fail. */
const SUSPECTS_MAX = 8
const NODES_MAX = 3
/** Enough for the stack trace of a Java program. */
const LINES_OF_ONE_REPLICA = 400
const LINES_OF_EACH_REPLICA = 100
/** How long before a problem the logs are read. Older errors may belong to an incident that is over. */
export const LOG_LEAD_MS = 60_000

/** The types of problems that the output of a program can explain. */
const TYPES = ['guest-fails', 'replicas-missing', 'replica-restarts', 'dependent-fails', 'job-failed', 'server-errors']

interface Identity {
  readonly type: string
  readonly object: string
}

/** A problem of the cluster, or a cause that `why` has found. */
export interface Symptom extends Identity {
  readonly remedy: string
  readonly steps?: readonly ShownStep[] | undefined
  readonly severity: string
  readonly since?: string | undefined
  readonly nodes?: readonly string[] | undefined
  readonly causedBy?: Identity | undefined
}

/** The operands of `hivemind app logs`. */
export interface LogsCommand {
  readonly app: string
  readonly service: string | undefined
  readonly replica: string | undefined
}

/** The programs that a problem blames. */
export interface Suspect extends LogsCommand {
  readonly type: string
  readonly since: string
  /** That of the replica, if the problem tells. */
  readonly node: string | undefined
  /** Who may read its output, if the reader may not. */
  readonly needs: ShownStep['needs']
  /** False if the problem follows from that of another object, so that going back would not help. */
  readonly isCause: boolean
}

/** The answer to the deployer's ask `app-ways-back`. It has only steps that would work. */
export interface WaysBack {
  readonly rollback?: ShownStep
  readonly restore?: ShownStep
}

export function readLogsCommand(command: readonly string[] = []): LogsCommand | undefined {
  const [program, noun, verb, app, ...rest] = command
  if (program !== 'hivemind' || noun !== 'app' || verb !== 'logs' || app === undefined) return undefined
  const [first, second] = rest
  if (first === '--replica' && rest.length === 2) return { app, service: undefined, replica: second }
  return rest.length <= 1 && !first?.startsWith('-') ? { app, service: first, replica: undefined } : undefined
}

/** A remedy that advises to read a log names the programs, and the agent has marked it if the reader may not. */
export function suspectOf({ type, object, since, nodes = [], steps = [], causedBy }: Symptom): Suspect | undefined {
  const step = steps.find(({ command }) => readLogsCommand(command) !== undefined)
  const logs = readLogsCommand(step?.command)
  if (logs === undefined || since === undefined || !TYPES.includes(type)) return undefined
  const [kind, name, service = logs.service] = object.split('/')
  return {
    ...logs,
    type,
    since,
    needs: step?.needs,
    isCause: (causedBy?.object ?? object) === object,
    ...(kind === 'vm' ? { replica: name, node: nodes[0] } : { node: undefined }),
    ...(kind === 'app' && { service })
  }
}

/** The first problem of each service, causes before effects. @param problems - the worst first */
export function chooseSuspects<Problem extends Symptom>(problems: readonly Problem[]): ReadonlyMap<Problem, Suspect> {
  const chosen = new Map<Problem, Suspect>()
  const isEffect = ({ causedBy }: Symptom): number => Number(causedBy !== undefined)
  for (const problem of problems.toSorted((one, other) => isEffect(one) - isEffect(other))) {
    const suspect = suspectOf(problem)
    if (suspect === undefined || problem.severity === 'info') continue
    const { app, service, isCause } = suspect
    const isKnown = [...chosen.values()].some(one => one.app === app && one.service === service)
    // The errors of a whole application would only repeat the cause.
    if (!isKnown && (isCause || service !== undefined)) chosen.set(problem, suspect)
    if (chosen.size === SUSPECTS_MAX) break
  }
  return chosen
}

/** The input of the deployer's ask `app-logs`; undefined if no node has to be found. */
export const placesRequest = ({ app, service, node, needs }: Suspect): object | undefined =>
  needs === undefined && node === undefined ? { name: app, services: [service ?? []].flat() } : undefined

/**
 * The inputs of the hypervisors' ask `app-logs`, with their nodes. None if the reader would be refused.
 *
 * @param from - `LOG_LEAD_MS` before the problem
 */
export function logRequests(
  { type, app, service, replica, node, needs }: Suspect,
  places: LogPlaces | null | undefined,
  from: string
): ReadonlyArray<{ readonly on: string; readonly input: object }> {
  if (needs !== undefined) return []
  const homes = places?.nodes.flatMap(({ on, reachable, hasReplicas }) => (reachable && hasReplicas ? on : [])) ?? []
  const input = {
    app,
    services: [service ?? []].flat(),
    ...places?.selection,
    ...(replica === undefined ? { tail: LINES_OF_EACH_REPLICA } : { replica, tail: LINES_OF_ONE_REPLICA }),
    ...(type !== 'job-failed' && { since: from }) // All output of a run is about its failure.
  }
  return (node === undefined ? homes.slice(0, NODES_MAX) : [node]).map(on => ({ on, input }))
}

/** Requests can fail although every program behind the route works. */
export const blamesProgram = ({ type }: Pick<Identity, 'type'>): boolean => type !== 'server-errors'

/** The input of the deployer's ask `app-ways-back`; undefined if none would help. */
export const waysBackRequest = ({ app, service, since, isCause }: Suspect): object | undefined =>
  isCause ? { name: app, service, since } : undefined

/** A rollback is quick and loses nothing, so it comes first. A restore loses writes, so it comes last. */
export function withWaysBack<Problem extends Symptom>(problem: Problem, { rollback, restore }: WaysBack = {}): Problem {
  if (rollback === undefined && restore === undefined) return problem
  // A role cannot tell a viewer from an operator, but a caller who may not read logs may not give orders.
  const { needs } = suspectOf(problem) ?? {}
  const marked = (way: ShownStep | undefined): ShownStep[] =>
    way === undefined ? [] : [{ ...(needs && { needs }), ...way }]
  const own = (problem.steps ?? []).map((one, at, { length }) =>
    restore !== undefined && at === length - 1 ? { ...one, text: one.text.replace(/\.?$/, '.') } : one
  )
  const steps = [...marked(rollback), ...own, ...marked(restore)]
  return { ...problem, steps, remedy: remedyText(steps) }
}

/** What stands between the cause of a problem and its line. */
export const quoteLead = ({ object }: Identity, { replica }: Pick<LogLine, 'replica'>): string =>
  `; ${object === `vm/${replica}` ? 'it' : replica} logs: `
