/**
 * Which events the next version of a role would leave without a reader, or might apply twice. It asks the function with
 * which the state machine chooses successors (control/src/roles/predecessors.ts). Pure.
 */
import { type ErrorDetails, type Loss, index as toIndex } from '@hivemind/base'
import {
  awaits,
  type Consumer,
  type ConsumerSpec,
  type Control,
  errorOf,
  leftBy,
  planSuccessions,
  positionsOf,
  type Role,
  rolesReplacedBy,
  type SiteChange,
  type SuccessionPlan,
  shareEvents,
  siteChanges
} from '@hivemind/control'
import type { NextRole } from './consumer-changes.ts'

type Tables = Pick<Control, 'roles' | 'consumers' | 'eventTypes'>
type Heir = SuccessionPlan['heirs'][number]

/** What a change does for one node, or for the only holder. */
export type SitePlan = SiteChange & SuccessionPlan

export function planChange(control: Tables, next: NextRole): SitePlan[] {
  const { role, holders, consumes } = next
  // The copy makes the change reach every node, also if it brings the same consumers.
  const after = { holders, consumes: [...(consumes ?? [])] } as Partial<Role> as Role
  const terms = { index: toIndex(0), replaces: rolesReplacedBy(control, role, next) }
  return siteChanges(control, role, [control.roles.get(role), after], terms).map(change => ({
    ...change,
    ...planSuccessions(control, change)
  }))
}

/** `role/name` of a record. */
const pathOf = (id: string): string => id.split('/', 2).join('/')

/** The others whose work a consumer takes over with this change, as `role/name`. */
function predecessorsOf({ records }: SitePlan, { id, kind, from }: Heir): string[] {
  const { succession, retirement } = records.find(record => record.id === id) ?? {}
  if (kind === 'kept' && retirement !== undefined) return []
  const known = kind === 'kept' ? (succession?.from ?? []) : []
  return from.filter(one => one.id !== id && !known.some(other => other.id === one.id)).map(one => pathOf(one.id))
}

/** The same for all nodes, by the name of the consumer. */
export function predecessorsByHeir(plans: readonly SitePlan[]): Map<string, readonly string[]> {
  const pairs = plans.flatMap(plan => plan.heirs.map(heir => [heir.spec.name, predecessorsOf(plan, heir)] as const))
  const groups = [...Map.groupBy(pairs, ([name]) => name)]
  const all = groups.map(([name, same]) => [name, [...new Set(same.flatMap(([, paths]) => paths))]] as const)
  return new Map(all.filter(([, paths]) => paths.length > 0))
}

/** A node's position says nothing about a shared one, and the other way round. */
export function holdersError(control: Tables, { role, holders, consumes = [] }: NextRole): ErrorDetails | null {
  for (const { name, formerly = '' } of consumes) {
    const [formerRole = '', formerName] = formerly.split('/')
    const record = positionsOf(control, formerRole).find(one => one.name === formerName)
    if (record === undefined || (record.member === '') === (holders !== 0)) continue
    const message = `consumer ${name} of ${role} cannot continue ${formerly}, because only one of them runs on every node`
    return errorOf('HIVE_CONSUMER_POSITION', message, {
      hint: 'Give both roles the same holders, or leave out formerly.'
    })
  }
  return null
}

export interface LossTerms {
  /** Whether the change decides about the types that an earlier rollback has left without a reader. */
  readonly settlesDebts: boolean
  /** The consumers of the role that are stuck on some holder. */
  readonly stuck: readonly string[]
}

export const consumerLosses = ({ roles }: Tables, plans: readonly SitePlan[], terms: LossTerms): Loss[] =>
  plans.flatMap(plan => [
    ...plan.abandoned.map(spec => abandonment(plan, spec)),
    ...(terms.settlesDebts ? plan.heirs.flatMap(heir => debtOf(plan, heir)) : []),
    ...plan.heirs.flatMap(heir => [...lateStart(roles, plan, heir), ...blindSplit(plan, heir, terms.stuck)]),
    ...plan.was.flatMap(spec => leftStore(plan, spec))
  ])

function abandonment({ role, is }: SitePlan, { name, events }: Pick<ConsumerSpec, 'name' | 'events'>): Loss {
  const path = `${role}/${name}`
  const types = events.join(', ')
  if (is.some(spec => spec.name === name)) {
    const remedy = `Keep ${types} in the consumer ${name}, or add another consumer for it in the same release.`
    return { kind: 'skips', name: path, text: `makes the consumer ${name} of ${role} skip ${types}`, remedy }
  }
  return {
    kind: 'skips',
    name: path,
    text: `removes the consumer ${name} of ${role}, and no successor takes over its work for ${types}`,
    remedy: `Keep the consumer, or give the one that does its work formerly: '${path}'. If that one is in another role, release it first.`
  }
}

function debtOf(plan: SitePlan, { id, spec }: Heir): Loss[] {
  const readers = plan.heirs.filter(({ from }) => from.some(one => one.id === id))
  const { owed = [] } = plan.records.find(record => record.id === id) ?? {}
  const events = owed.filter(type => ![spec, ...readers.map(one => one.spec)].some(one => one.events.includes(type)))
  return events.length === 0 ? [] : [abandonment(plan, { name: spec.name, events })]
}

/** A consumer that looks like the successor of a disabled one would begin after the events that this one has left. */
function lateStart(roles: Tables['roles'], { role, records }: SitePlan, { kind, from, spec }: Heir): Loss[] {
  if (kind !== 'new' || from.length > 0 || spec.from === 'oldest') return []
  const others = [...new Set(records.map(record => record.role))].filter(one => one !== role && !roles.has(one))
  const isLike = ({ name, retirement }: Consumer): boolean =>
    retirement !== undefined && shareEvents(retirement, spec) && (name === spec.name || spec.formerly !== undefined)
  const former = others.flatMap(other => leftBy(records, other)).find(isLike)
  if (former === undefined) return []
  const path = pathOf(former.id)
  const text = `starts the consumer ${spec.name} of ${role} after the events that ${path} has left unread`
  const remedy = `To continue its work, give the consumer formerly: '${path}'.`
  return [{ kind: 'skips', name: `${role}/${spec.name}`, text, remedy }]
}

/** A new consumer may have taken work from a sibling without saying so. That is exact only if both change at once. */
function blindSplit(
  { role, was, is, records }: SitePlan,
  { kind, from, spec }: Heir,
  stuck: readonly string[]
): Loss[] {
  if (kind !== 'new' || from.length > 0 || spec.from === 'oldest') return []
  const waiting = records.filter(record => record.role === role && record.succession !== undefined)
  const isStuck = (name: string): boolean => stuck.includes(name) || waiting.some(record => record.name === name)
  return was
    .filter(one => isStuck(one.name) && shareEvents(one, spec) && is.some(({ name }) => name === one.name))
    .map(({ name }) => ({
      kind: 'skips',
      name: `${role}/${name}`,
      text: `starts ${spec.name} after the events at which the consumer ${name} is stuck`,
      remedy: `Repair ${name} first. If ${spec.name} takes over a part of its work, give it formerly: '${role}/${name}'.`
    }))
}

function leftStore({ role, heirs }: SitePlan, present: ConsumerSpec): Loss[] {
  const path = `${role}/${present.name}`
  const successors = heirs.filter(({ from }) => from.some(({ id }) => pathOf(id) === path)).map(({ spec }) => spec)
  const keepsStore = ({ name, resumes, startsEmpty }: ConsumerSpec): boolean =>
    name === present.name && present.startsEmpty !== undefined ? startsEmpty !== undefined : resumes
  if (!present.resumes || successors.length === 0 || successors.some(keepsStore)) return []
  const text = `detaches the consumer ${present.name} of ${role} from its store, so it may apply events again`
  return [{ kind: 'repeats', name: path, text, remedy: 'Keep its store.' }]
}

/** Why a version that is no rollback must wait until the present consumers have been repaired. */
export const reshapingError = (plans: readonly SitePlan[], stuck: readonly string[]): ErrorDetails | null =>
  plans.map(plan => mergeError(plan, stuck) ?? splitError(plan)).find(error => error !== null) ?? null

/** The parts of a merge must stop at the same entry, which one that is stuck does not reach. */
function mergeError(plan: SitePlan, stuck: readonly string[]): ErrorDetails | null {
  for (const heir of plan.heirs.filter(one => one.from.length > 1 && predecessorsOf(plan, one).length > 0)) {
    const part = stuck.find(name => heir.from.some(({ id }) => pathOf(id) === `${plan.role}/${name}`))
    if (part === undefined) continue
    const message = `consumer ${part} of ${plan.role} is stuck, so it cannot be merged into ${heir.spec.name}`
    const hint = 'Repair it in a release that keeps the consumers apart, and merge them once it has caught up.'
    return errorOf('HIVE_CONSUMER_POSITION', message, { hint })
  }
  return null
}

/** The parts of a split share one position until they have taken over, so a further successor could mix them up. */
function splitError({ role, records, was, is }: SitePlan): ErrorDetails | null {
  const running = records.filter(record => record.role === role && was.some(({ name }) => name === record.name))
  const isShared = (heir: Consumer, id: string): boolean =>
    running.some(other => other !== heir && (other.id === id || awaits(other, id)))
  const part = running.find(heir => heir.succession?.from.some(({ id }) => id !== heir.id && isShared(heir, id)))
  const keepsNames = was.length === is.length && was.every(({ name }) => is.some(spec => spec.name === name))
  if (part === undefined || keepsNames) return null
  const message = `consumer ${part.name} of ${role} has not yet taken over its part of a split`
  const hint = 'Let it start, or roll the split back. Until then, keep the names of all consumers.'
  return errorOf('HIVE_CONSUMER_POSITION', message, { hint })
}
