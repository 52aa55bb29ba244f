/**
 * Decides which notices are due, because a problem has lasted, has become worse or has ended, and makes one message of
 * them. Pure.
 */

import { createHash } from 'node:crypto'
import type { Cluster, ClusterProblem, Severity } from '@hivemind/role'
import type { Config } from './config.ts'
import type { Sent } from './view.ts'

export type Notice =
  { readonly state: 'began'; readonly problem: ClusterProblem } | { readonly state: 'ended'; readonly problem: Sent }

export interface ClusterHealth {
  /** Null while the list of problems is incomplete. */
  readonly problems: readonly ClusterProblem[] | null
  /** Names of the nodes that are unreachable. */
  readonly down: readonly string[]
  readonly degraded: boolean
}

type Identity = Pick<ClusterProblem, 'role' | 'type' | 'object'>
export const keyOf = ({ role, type, object }: Identity): string => `${role} ${type} ${object}`

/** A higher number is more urgent. */
const URGENCY: Readonly<Record<Severity, number>> = { info: 0, warning: 1, critical: 2 }

/** The changes that have not been sent on a channel yet, however briefly they have lasted. */
export function unsent(
  { problems, down, degraded }: ClusterHealth,
  sent: ReadonlyMap<string, Sent>,
  { severity: least }: Pick<Config, 'severity'>
): readonly Notice[] {
  if (problems === null) return []
  const isNewOrWorse = (problem: ClusterProblem): boolean => {
    if (problem.muted !== undefined) return false
    const before = sent.get(keyOf(problem))
    return URGENCY[problem.severity] >= (before === undefined ? URGENCY[least] : URGENCY[before.severity] + 1)
  }
  // Without a quorum, only that is sent. This node may be the one that is cut off, while another holds the role.
  const began = problems.filter(problem => isNewOrWorse(problem) && (!degraded || problem.type === 'no-quorum'))
  const listed = new Set(problems.map(keyOf))
  const silent = new Set(problems.filter(({ hidesOthers }) => hidesOthers === true).map(({ object }) => object))
  const isUnknown = ({ role, object, nodes }: Sent): boolean =>
    degraded ||
    silent.has('cluster') ||
    silent.has(`role/${role}`) ||
    (object.startsWith('role/') && silent.has(object.split('/', 2).join('/'))) ||
    nodes.some(node => silent.has(`node/${node}`)) ||
    (nodes.length > 0 && nodes.every(node => down.includes(node)))
  const ended = [...sent].filter(([key, one]) => !listed.has(key) && !isUnknown(one))
  return [
    ...began.map(problem => ({ state: 'began', problem }) as const),
    ...ended.map(([, problem]) => ({ state: 'ended', problem }) as const)
  ]
}

const DAY_MS = 86_400_000

/** How long a problem is normal after planned work, by role, type and severity. */
const EXPECTED_MS: ReadonlyMap<string, number> = new Map([
  // Each agent that starts is unconfirmed for some seconds.
  [' unconfirmed warning', 60_000],
  // The command has told its user what is left to do, so these only remind of it.
  [' upgrade-unfinished info', DAY_MS],
  ['placement kept-disks info', DAY_MS]
])

function expectedMs({ state, problem: { role, type, object, severity } }: Notice): number {
  const isOfPlannedWork = state === 'began' && (type !== 'unconfirmed' || object.startsWith('node/'))
  return isOfPlannedWork ? (EXPECTED_MS.get(`${role} ${type} ${severity}`) ?? 0) : 0
}

/** Holds changes back until they have lasted, so that a flapping problem sends no notices. */
export class Delay {
  #firstMs = new Map<string, number>()

  /**
   * Note the changes that are unsent at this moment.
   *
   * @returns those that have lasted for `afterMs` without a break, and for longer than planned work explains
   */
  lasting(changes: readonly Notice[], nowMs: number, afterMs: number): readonly Notice[] {
    const idOf = ({ state, problem }: Notice): string => `${state} ${keyOf(problem)}`
    this.#firstMs = new Map(changes.map(one => [idOf(one), this.#firstMs.get(idOf(one)) ?? nowMs]))
    return changes.filter(one => nowMs - (this.#firstMs.get(idOf(one)) ?? nowMs) >= Math.max(afterMs, expectedMs(one)))
  }
}

/** A notice, and those of the problems that follow from its problem. */
export type Incident = readonly [cause: Notice, ...effects: Notice[]]

/**
 * Group the due notices under their deepest unsent cause. That cause goes with them even if it is not due yet, because
 * a symptom is often found first. So do its effects on its own object, which would only repeat it later.
 *
 * @param changes - all that are unsent, including the due ones
 */
export function incidentsOf(
  due: readonly Notice[],
  changes: readonly Notice[],
  problems: readonly ClusterProblem[]
): readonly Incident[] {
  const causes = new Map(problems.map(one => [keyOf(one), one.causedBy && keyOf(one.causedBy)]))
  const waiting = new Map(changes.map(one => [keyOf(one.problem), one]))
  function headOf(notice: Notice): Notice {
    const chain = new Set([keyOf(notice.problem)])
    for (const key of chain) chain.add(causes.get(key) ?? key)
    return [...chain].flatMap(key => waiting.get(key) ?? []).at(-1) ?? notice
  }
  const followers = Map.groupBy(changes, headOf)
  return [...Map.groupBy(due, headOf)].map(([head, all]) => {
    const ofObject = followers.get(head)?.filter(({ problem }) => problem.object === head.problem.object) ?? []
    return [head, ...new Set([...all, ...ofObject].filter(one => one !== head))]
  })
}

export interface Message {
  /** The same whenever these notices are sent, so that the receiver can drop a second copy. */
  readonly id: string
  readonly cluster: string
  readonly subject: string
  readonly text: string
  readonly notices: readonly object[]
}

/** Chat services refuse long texts. */
const TEXTS_MAX = 20
const EFFECTS_MAX = 10
const CRITICAL_EFFECTS_MAX = 3

export const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 24)

const listOf = (items: readonly string[]): string =>
  items.slice(0, EFFECTS_MAX).join(', ') +
  (items.length > EFFECTS_MAX ? `, and ${items.length - EFFECTS_MAX} more` : '')

/** Equal for new problems that differ only in the name of their object, as those of a service's replicas do. */
function likenessOf({ state, problem }: Notice): string {
  if (state === 'ended') return keyOf(problem)
  const { role, type, object, severity, cause, remedy, nodes, causedBy } = problem
  const name = object.slice(object.indexOf('/') + 1)
  return JSON.stringify([role, type, severity, cause.replace(name, ''), remedy, nodes, causedBy])
}

/** Incidents that are told as one. */
type Alike = readonly [Incident, ...Incident[]]

const groupAlike = (incidents: readonly Incident[]): readonly Alike[] =>
  [...Map.groupBy(incidents, ([head]) => likenessOf(head)).values()].flatMap(([first, ...others]) =>
    first === undefined ? [] : [[first, ...others] as const]
  )

function textOf([[{ state, problem }], ...others]: Alike, effects: readonly Notice[]): string {
  if (state === 'ended') return `resolved: ${problem.object}: ${problem.cause}`
  const { severity, object, cause, remedy, nodes, causedBy } = problem
  const named = effects.map(({ problem: one }) => `${one.object} (${one.severity}, ${one.type})`)
  return [
    `${severity}: ${object}: ${cause}${nodes.length === 0 ? '' : ` (on ${nodes.join(', ')})`}`,
    ...(others.length === 0 ? [] : [`The same holds for ${listOf(others.map(([head]) => head.problem.object))}.`]),
    ...(causedBy === undefined ? [] : [`This follows from ${causedBy.object} (${causedBy.type}).`]),
    remedy,
    ...(effects.length === 0 ? [] : [`It affects ${listOf(named)}.`])
  ].join('\n  ')
}

const isCritical = ({ state, problem }: Notice): boolean => state === 'began' && problem.severity === 'critical'

/**
 * Critical effects with a remedy of their own are told in full, as far as there is room. Their cause may be inferred
 * wrongly, and users cannot always wait for its repair.
 */
function textsOf(alike: Alike, room: number): readonly string[] {
  const [[head]] = alike
  const effects = alike.flatMap(incident => incident.slice(1))
  const remedyOf = ({ problem }: Notice): string => ('remedy' in problem ? problem.remedy : '')
  const urgent = effects.filter(one => isCritical(one) && remedyOf(one) !== remedyOf(head))
  const groups = groupAlike(urgent.map(one => [one])).slice(0, room)
  const told = new Set(groups.flat(2))
  return [
    textOf(
      alike,
      effects.filter(one => !told.has(one))
    ),
    ...groups.map(group => textOf(group, []))
  ]
}

export function messageOf(cluster: Cluster, incidents: readonly Incident[]): Message {
  const rows = incidents.flat().map(({ state, problem }) => {
    const { role, type, object, severity, cause, nodes, since } = problem
    return {
      id: digestOf(`${cluster.id} ${keyOf(problem)} ${since} ${severity} ${state}`),
      state,
      role,
      type,
      object,
      severity,
      cause,
      remedy: 'remedy' in problem ? problem.remedy : '',
      ...('causedBy' in problem && { causedBy: problem.causedBy }),
      nodes,
      since: new Date(since).toISOString()
    }
  })
  const groups = groupAlike(incidents)
  const shown = groups.slice(0, TEXTS_MAX)
  const room = Math.min(CRITICAL_EFFECTS_MAX, Math.floor(TEXTS_MAX / shown.length) - 1)
  const texts = shown.flatMap(alike => textsOf(alike, room))
  // A mild cause heads the message, and must not make it look harmless.
  const alarm = incidents.flat().findIndex(isCritical) > 0 ? ' (critical)' : ''
  const [headline = ''] = (texts[0] ?? '').split('\n')
  const subject = `${cluster.name}: ${rows.length > 1 ? `${rows.length} notices${alarm}, first ` : ''}${headline}`
  const untold = groups.slice(TEXTS_MAX).flat(2).length
  const more = untold > 0 ? [`and ${untold} more: hivemind problems`] : []
  return {
    id: digestOf(rows.map(({ id }) => id).join()),
    cluster: cluster.name,
    subject,
    notices: rows,
    text: [`Cluster ${cluster.name}`, ...texts, ...more].join('\n')
  }
}
