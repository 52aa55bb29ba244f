/**
 * Successions: a consumer continues where its predecessors stopped, as after a rename, a split, a merge or a rollback.
 *
 * A change of a role only notes the predecessors of each consumer (predecessors.ts). The work changes hands with a
 * second entry, which the successor's holder writes once it knows where they stopped, and before it delivers anything.
 * A change that is undone before that entry therefore leaves nothing to undo.
 *
 * Pure. It replaces handovers.ts once members of 0.1.8 can no longer come back.
 */
import { type Index, index as toIndex } from '@hivemind/base'
import type { ConsumerSpec } from '../entries/consumers.ts'
import { inheritMark, inheritSequences } from '../events/high-water-marks.ts'
import type { Consumer, Control, Role } from '../state.ts'
import { put } from '../state-hash.ts'
import {
  awaits,
  consumerId,
  type Heir,
  hasUpdate,
  leftBy,
  type Owner,
  planSuccessions,
  runningAt,
  type SiteChange,
  sitesOf,
  successorName
} from './predecessors.ts'

const SKIPS_MAX = 256
const FORMER_KEYS_MAX = 16

type Changes = { readonly [Field in keyof Consumer]?: Consumer[Field] | undefined }

/** Change a record. A field that is set to undefined is removed. */
function amend(control: Control, id: string, changes: Changes): void {
  const record = control.consumers.get(id)
  if (record === undefined) return
  const fields = Object.entries({ ...record, ...changes }).filter(([, value]) => value !== undefined)
  put(control, 'consumers', id, Object.fromEntries(fields) as unknown as Consumer)
}

const unlessEmpty = <Item>(list: readonly Item[] = []): readonly Item[] | undefined =>
  list.length === 0 ? undefined : list

/** What the entry that changes a role adds to its manifest. */
export interface ChangeTerms {
  readonly drops?: readonly string[] | undefined
  /** The disabled roles whose event types it takes over. */
  readonly replaces?: readonly string[]
}

/** What a change of a role means for each node, or for its only holder. Nodes that it does not reach are left out. */
export function siteChanges(
  control: Pick<Control, 'consumers'>,
  role: string,
  [before, after]: readonly [Role | undefined, Role | undefined],
  { index, drops, replaces = [] }: ChangeTerms & Pick<SiteChange, 'index'>
): SiteChange[] {
  const sites = sitesOf(control)
  const members = new Set<Owner>(['', ...sites.keys()])
  return [...members].flatMap(member => {
    const [was, is] = [runningAt(before, member), runningAt(after, member)]
    if (was === is || was.length + is.length === 0) return []
    const ofUpdate = after !== undefined && hasUpdate(after, member) ? after.update?.drops : undefined
    return {
      index,
      role,
      member,
      records: sites.get(member) ?? [],
      was,
      is,
      drops: drops ?? ofUpdate ?? [],
      replaces: before === undefined ? [role, ...replaces] : replaces,
      changedIndex: before?.changedIndex ?? Number.POSITIVE_INFINITY
    }
  })
}

/** Offer the consumers of a disabled role to the role that takes over its event types. */
export function offerConsumers(control: Control, former: string, heir: string, specs: readonly ConsumerSpec[]): void {
  for (const records of sitesOf(control).values()) {
    for (const { id, name, retirement } of leftBy(records, former)) {
      const events = specs.find(spec => spec.name === name)?.events ?? []
      amend(control, id, {
        retirement: { index: control.appliedIndex, events, successors: [], ...retirement, openTo: heir }
      })
    }
  }
}

/** @param create - stores the records of new consumers, which the plan must not yet see */
export function recordSuccessions(
  control: Control,
  role: string,
  versions: readonly [Role | undefined, Role | undefined],
  terms: ChangeTerms,
  create: () => void
): void {
  const index = control.appliedIndex
  const planned = siteChanges(control, role, versions, { ...terms, index }).map(
    one => [one, planSuccessions(control, one)] as const
  )
  create()
  for (const [change, { heirs, foreign }] of planned) {
    for (const spec of change.was) endOldCode(control, change, spec, heirs)
    for (const heir of heirs) admit(control, change, heir)
    for (const { id, from } of foreign) amend(control, id, { succession: { index, from } })
  }
  if (versions[0] !== undefined) return
  const predecessors = planned.flatMap(([, { heirs }]) => heirs.flatMap(({ from }) => from))
  const formerRoles = [...(terms.replaces ?? []), ...predecessors.flatMap(({ id }) => id.split('/', 1))]
  for (const former of new Set(formerRoles))
    if (former !== role && !control.roles.has(former)) inheritSequences(control, former, role)
}

const shareTypes = (one: ConsumerSpec, other: ConsumerSpec): boolean =>
  one.events.some(type => other.events.includes(type))

/** The code that has run so far may read up to this entry, so that all parts of a split or a merge meet there. */
function endOldCode(control: Control, change: SiteChange, spec: ConsumerSpec, heirs: readonly Heir[]): void {
  const { role, member, records, was, is, drops } = change
  const id = consumerId(role, spec.name, member)
  const record = control.consumers.get(id)
  if (record === undefined) return
  const index = control.appliedIndex
  const next = is.find(({ name }) => name === spec.name)
  // Code that was waiting for a takeover would do only a part of the work.
  const wasWaiting = record.succession !== undefined || records.some(one => one.role === role && awaits(one, id))
  const comesOrGoes = (one: ConsumerSpec): boolean => ![was, is].every(all => all.some(({ name }) => name === one.name))
  const isAffected =
    next?.events.join() !== spec.events.join() ||
    [...was, ...is].some(other => comesOrGoes(other) && shareTypes(other, spec)) ||
    heirs.some(heir => heir.from.some(one => one.id !== heir.id && (one.id === id || heir.id === id)))
  if (wasWaiting || isAffected) amend(control, id, { switchedIndex: wasWaiting ? toIndex(1) : index })
  if (next?.resumes && mayShareWork(change, spec, id, heirs)) amend(control, id, { barrier: index })
  if (next !== undefined) return
  // One that has waited for an admin since 0.1.8 keeps its earlier retirement.
  const { isWaiting: _waits, isFinishing: _finishes, ...earlier } = record.retirement ?? { index, successors: [] }
  const retirement = { ...earlier, events: [...spec.events], openTo: drops.includes(spec.name) ? '' : role }
  amend(control, id, { retirement: { ...retirement, ...(spec.startsEmpty === undefined && { isDetached: true }) } })
}

/** Whether work in a database may move between a consumer that stays and a sibling that begins or ends. */
function mayShareWork(
  { role, member, was, is }: SiteChange,
  spec: ConsumerSpec,
  id: string,
  heirs: readonly Heir[]
): boolean {
  const arriving = heirs.filter(({ kind }) => kind !== 'kept')
  const begins = arriving.filter(heir => heir.from.every(one => one.id === id || one.id === heir.id))
  const ends = was
    .filter(({ name }) => !is.some(one => one.name === name))
    .filter(({ name }) => !arriving.some(({ from }) => from.some(one => one.id === consumerId(role, name, member))))
  const givesType = heirs.some(heir => heir.id !== id && heir.spec.resumes && heir.from.some(one => one.id === id))
  return (
    givesType || [...begins.map(heir => heir.spec), ...ends].some(other => other.resumes && shareTypes(other, spec))
  )
}

function admit(control: Control, { was }: SiteChange, { id, spec, kind, from, owed }: Heir): void {
  const record = control.consumers.get(id)
  if (record === undefined || (kind === 'kept' && record.retirement !== undefined)) return
  const index = control.appliedIndex
  const isPending = from.some(one => one.id !== id || one.doubt !== undefined)
  const predecessors = from.flatMap(one => control.consumers.get(one.id) ?? [])
  amend(control, id, {
    retirement: undefined,
    succession: isPending ? { index, from } : undefined,
    owed: unlessEmpty(owed),
    isUnconfirmed: [record, ...predecessors].some(({ isUnconfirmed }) => isUnconfirmed),
    // A sibling may have done its work until the turn of this node.
    ...(kind === 'new' &&
      record.start !== null &&
      was.some(other => shareTypes(other, spec)) && {
        start: index,
        checkpoint: { ...record.checkpoint, scanned: index }
      })
  })
  // A consumer that stopped before 0.1.8 has no retirement yet.
  for (const { id: other, retirement, role, name, member } of predecessors) {
    const events = from.find(one => one.id === other)?.events ?? []
    if (retirement === undefined && !runningAt(control.roles.get(role), member).some(one => one.name === name))
      amend(control, other, { retirement: { index, events, successors: [] } })
  }
}

/** The consumers that are enabled and wait to take over from a record. */
export const heirsOf = ({ consumers }: Pick<Control, 'consumers'>, id: string): Consumer[] =>
  [...consumers.values()].filter(record => awaits(record, id))

/** Whether a predecessor can hand over: it has ended, or it stands still in the same process as its successor. */
export const canHandOver = (predecessor: Consumer, heir: Consumer): boolean =>
  predecessor.retirement !== undefined || predecessor.role === heir.role

/**
 * Give a consumer what its predecessors leave.
 *
 * @param after - the entry after which it goes on
 * @param takesRow - it is its only predecessor under a new name
 */
export function completeSuccession(control: Control, heir: Consumer, after: Index | null, takesRow = false): void {
  const from = heir.succession?.from ?? []
  const predecessors = from.flatMap(({ id }) => control.consumers.get(id) ?? []).filter(one => canHandOver(one, heir))
  for (const predecessor of predecessors.filter(({ id }) => id !== heir.id)) {
    const { id, retirement, owed } = predecessor
    const taken = from.find(one => one.id === id)?.events ?? []
    inheritMark(control, predecessor, heir)
    if (retirement === undefined) amend(control, id, { owed: unlessEmpty(owed?.filter(type => !taken.includes(type))) })
    else {
      const names = heirsOf(control, id).map(one => successorName(predecessor, one))
      amend(control, id, {
        retirement: { ...retirement, successors: [...new Set([...retirement.successors, ...names])] }
      })
    }
  }
  // From now on, a row under its key is its own again.
  for (const { id, former } of [...control.consumers.values()].filter(one => one.former?.includes(heir.id)))
    amend(control, id, { former: unlessEmpty(former?.filter(one => one !== heir.id)) })
  const [first = heir] = predecessors
  const keepsOwn = from.some(({ id }) => id === heir.id)
  const barriers = [...predecessors.map(({ barrier }) => barrier), takesRow ? null : after]
  const former = [first.id, ...(first.former ?? [])].filter(id => id !== heir.id).slice(0, FORMER_KEYS_MAX)
  amend(control, heir.id, {
    succession: undefined,
    start: takesRow ? first.start : keepsOwn ? heir.start : after,
    recoveries: [...new Set([heir, ...predecessors].flatMap(one => one.recoveries))].sort((one, other) => one - other),
    former: takesRow ? former : keepsOwn ? heir.former : undefined,
    ...withSkips(
      predecessors.flatMap(({ skipped = [], skips, target }) => [
        ...skipped,
        ...(skips && target !== null ? [target] : [])
      ]),
      Math.max(0, ...barriers.map(barrier => barrier ?? 0))
    )
  })
}

/** The list of skips has a limit. A replay must not pass those that no longer fit without an admin's consent. */
function withSkips(entries: readonly Index[], barrier: number): Changes {
  const all = [...new Set(entries)].sort((one, other) => one - other)
  const latest = Math.max(barrier, all.at(-SKIPS_MAX - 1) ?? 0)
  return { skipped: unlessEmpty(all.slice(-SKIPS_MAX)), barrier: latest === 0 ? undefined : toIndex(latest) }
}

/** @param before - the record before the move, whose own skip may be from an earlier release */
export function recordMove(control: Control, before: Consumer): void {
  const record = control.consumers.get(before.id)
  if (record === undefined) return
  const skips = [before, record].flatMap(({ skips, target }) => (skips && target !== null ? [target] : []))
  amend(control, record.id, withSkips([...(record.skipped ?? []), ...skips], record.barrier ?? 0))
  // An admin who names an entry decides where the predecessors have stopped.
  if (record.succession !== undefined && record.target !== null && !record.skips)
    completeSuccession(control, control.consumers.get(record.id) ?? record, record.target)
}
