/**
 * Finds where the predecessors of a consumer stopped (control/src/roles/successions.ts), so that it can take over.
 *
 * A checkpoint may be seconds old. A place therefore counts only if it comes from the predecessor's row or from a clean
 * stop, or if no event came after it. Otherwise the successor waits for an admin.
 */
import { type Index, index as toIndex } from '@hivemind/base'
import {
  type Checkpoint,
  type Consumer,
  type ConsumerSpec,
  type Control,
  canHandOver,
  consumerId,
  type EntryBodies,
  followUpMarkId,
  heirsOf,
  type Predecessor,
  type Succession
} from '@hivemind/control'
import type { ResumeTerms } from '@hivemind/role/protocol'
import type { Events } from '../../events/event-reader.ts'
import { readPosition } from '../../history/position.ts'
import { BATCH, barredRewind, type CallOutcome, isFinal, isSkipped, type Obstacle, pendingTarget } from './decisions.ts'
import { findStart } from './starts.ts'

/** A holder that has lost its role has stopped by then, even if it could not say so. */
export const ENDED_MS = 15_000

export type Inheritance = Pick<EntryBodies['consumer-succeeded'], 'applied' | 'scanned' | 'takesRow'>

export interface TakeoverTerms {
  readonly control: Pick<Control, 'consumers' | 'marks' | 'roles'>
  readonly events: Pick<Events, 'check' | 'first' | 'read' | 'positionAt'>
  readonly checkpointOf: (record: Consumer) => Promise<Checkpoint>
  readonly heir: Consumer
  readonly succession: Succession
  readonly spec: ConsumerSpec
  /** Whether `ENDED_MS` have passed since the holder learned of this succession. */
  readonly isOverdue: boolean
  readonly resume: (terms: ResumeTerms) => Promise<CallOutcome>
}

/** A predecessor, with its record and its last checkpoint. */
interface Part extends Predecessor {
  readonly record: Consumer
  readonly checkpoint: Checkpoint
  readonly hasStopped: boolean
}

interface Place {
  readonly part: Part
  readonly after: Index
  readonly applied: string | null
}

type Found = Extract<CallOutcome, { readonly type: 'resumed' }>

/** The key of a record's row in a store. */
export const storeKey = (id: string): string => id.replace(/\/$/, '')

const keysOf = ({ id, former = [] }: Consumer): string[] => [id, ...former].map(storeKey)
const pathOf = ({ role, name }: Consumer): string => `${role}/${name}`
const indexOf = (position: string | null): number => readPosition(position ?? '')?.index ?? 0
const latest = (positions: ReadonlyArray<string | null>): string | null =>
  positions.toSorted((one, other) => indexOf(other) - indexOf(one))[0] ?? null

export const pending = (error: string): Obstacle => ({ state: 'pending', entry: null, skipTo: null, error })

/** @returns what the consumer inherits, or why it cannot take over now, which may be a failure of its store */
export async function findInheritance(terms: TakeoverTerms): Promise<Inheritance | Obstacle | CallOutcome> {
  const { spec, events, resume } = terms
  const parts = await partsOf(terms)
  const awaited = parts.find(part => !hasEnded(terms, part))
  if (awaited !== undefined) return pending(`it waits until ${pathOf(awaited.record)} has stopped`)
  const formerKeys = parts.flatMap(({ record }) => keysOf(record))
  const found = spec.resumes ? await resume({ formerKeys, onlyReads: true }) : null
  if (found !== null && found.type !== 'resumed') return found
  const [only] = parts
  if (only !== undefined && found?.rows !== undefined && takesRow(terms, parts, only))
    return { applied: only.checkpoint.applied, scanned: only.checkpoint.scanned, takesRow: true }

  const places: Place[] = []
  for (const part of parts) {
    const place = await placeOf(terms, part, found)
    if ('state' in place) return place
    places.push(place)
  }
  const scanned = await commonPlace(terms, places)
  if (typeof scanned === 'object') return scanned
  if (found === null) return { applied: latest(places.map(({ applied }) => applied)), scanned }
  if (found.rows === undefined) return { applied: found.position, scanned }
  const written = await resume({ position: await events.positionAt(scanned), overwrites: true })
  return written.type === 'resumed' ? { applied: written.position, scanned } : written
}

async function partsOf({ control, succession, checkpointOf }: TakeoverTerms): Promise<Part[]> {
  const parts: Part[] = []
  for (const predecessor of succession.from) {
    const record = control.consumers.get(predecessor.id)
    if (record === undefined) continue
    const checkpoint = await checkpointOf(record)
    const hasStopped =
      record.retirement === undefined ? (checkpoint.stoppedAt ?? 0) >= succession.index : isFinal(record, checkpoint)
    parts.push({ ...predecessor, record, checkpoint, hasStopped })
  }
  return parts
}

function hasEnded({ control, heir, isOverdue }: TakeoverTerms, { record, hasStopped }: Part): boolean {
  if (!canHandOver(record, heir)) return false
  // During its turn of an update, another role may still be running its old code.
  const turn = record.role === heir.role ? '' : (control.roles.get(record.role)?.update?.turn ?? '')
  const mayRun = record.retirement === undefined || (turn !== '' && [turn, ''].includes(record.member))
  return hasStopped || (isOverdue && !mayRun)
}

/** Whether a consumer has left a row with its last position in one of the SDK's stores. */
const hasRow = ({ control }: TakeoverTerms, { role, name, retirement }: Consumer): boolean =>
  retirement !== undefined &&
  retirement.isDetached !== true &&
  control.consumers.get(consumerId(role, name))?.hadSdkStore === true

/** Whether the successor is simply its predecessor under another name. */
function takesRow(terms: TakeoverTerms, parts: readonly Part[], part: Part): boolean {
  const { id, record, doubt } = part
  const isSoleHeir = record.retirement?.successors.length === 0 && heirsOf(terms.control, id).length === 1
  return (
    parts.length === 1 && isSoleHeir && hasRow(terms, record) && doubt === undefined && pendingTarget(part) === null
  )
}

/** @returns the position of a predecessor in the store of its successor; undefined if that has none */
function rowOf(terms: TakeoverTerms, { record, checkpoint }: Part, found: Found | null): string | null | undefined {
  if (found === null || record.retirement === undefined) return undefined
  const rows = hasRow(terms, record) ? keysOf(record).map(key => found.rows?.[key]) : []
  const known = rows.filter(position => position !== undefined)
  if (known.length > 0) return latest(known)
  // A hand-written `resume` or `initialPosition` may have looked the position up. An older one is the heir's own.
  const isLookedUp = terms.succession.from.length === 1 && found.position !== null && terms.spec.startsEmpty !== true
  return isLookedUp && indexOf(found.position) >= Math.max(indexOf(checkpoint.applied), (record.start ?? 0) + 1)
    ? found.position
    : undefined
}

async function placeOf(terms: TakeoverTerms, part: Part, found: Found | null): Promise<Place | Obstacle> {
  const row = rowOf(terms, part, found)
  const { record, checkpoint, hasStopped, doubt } = part
  const resumes = row !== undefined
  const applied = resumes ? row : checkpoint.applied
  const after = await findStart({ record, checkpoint, resumes, applied }, { events: terms.events, isLatecomer: false })
  if (typeof after === 'object') return after
  // The database may be an older copy, which lacks work that the checkpoint takes for done.
  if (!resumes && found?.rows !== undefined && hasRow(terms, record) && applied !== null)
    return replaced(`its database has no row for ${pathOf(record)}, which was last seen at entry ${after}`, after)
  const barred = barredRewind({ record, checkpoint, resumes, applied }, after)
  if (barred !== null) return replaced(`it continues ${pathOf(record)}, but ${barred.error}`, after)
  const isExact = resumes || (hasStopped && checkpoint.isUnsure !== true)
  const lastRead = record.retirement?.index ?? terms.succession.index
  if (!isExact && (await hasEvents(terms, part, after, lastRead)))
    return replaced(`${pathOf(record)} did not stop cleanly, and may have applied events after entry ${after}`, after)
  if (doubt !== undefined && (await hasEvents(terms, part, after, doubt.through))) {
    const found = `${pathOf(record)} stopped at entry ${after}, and ${doubt.sibling} may have done its work until entry ${doubt.through}`
    return replaced(found, after, doubt.through)
  }
  return { part, after, applied }
}

/** The parts of a merge need not have stopped at the same entry, as long as none has an event in between. */
async function commonPlace(terms: TakeoverTerms, places: readonly Place[]): Promise<Index | Obstacle> {
  const entries = [...new Set(places.map(({ after }) => after))].sort((one, other) => other - one)
  const [last = terms.succession.index] = entries
  if (places.length < 2) return last
  // The merged consumer has one mark, so it would not append the other parts' follow-ups up to the highest one.
  const followedUp = Math.max(
    ...places.map(({ part }) => terms.control.marks.get(followUpMarkId(part.record))?.ordinal[0] ?? 0)
  )
  for (const entry of entries.filter(one => one >= followedUp)) {
    const differences = places.map(({ part, after }) =>
      hasEvents(terms, part, Math.min(entry, after), Math.max(entry, after))
    )
    if (!(await Promise.all(differences)).includes(true)) return entry
  }
  const found = places.map(({ part, after }) => `${pathOf(part.record)} at entry ${after}`).join(', ')
  return replaced(`its parts stopped at different events: ${found}`, entries.at(-1) ?? last, last)
}

/** An admin can go on after the earlier entry, which may repeat work, or after the later one, which may skip some. */
const replaced = (error: string, earlier: Index, later?: Index): Obstacle => ({
  state: 'replaced',
  entry: null,
  error,
  skipTo: earlier,
  ...(later !== undefined && { offer: later + 1, mayRepeat: true })
})

/** Whether a predecessor has events that no admin has skipped, after one entry and up to another. */
async function hasEvents({ events }: TakeoverTerms, part: Part, after: number, through: number): Promise<boolean> {
  let scanned = toIndex(after)
  while (scanned < through && part.events.length > 0) {
    const query = { after: scanned, types: part.events, limit: 1, bytesMax: BATCH.bytesMax }
    const batch = await events.read(query, { isForRole: true, through })
    if (batch.events.some(({ index }) => !isSkipped(part.record, index))) return true
    if (batch.scanned.index <= scanned) throw new Error(`entry ${scanned + 1} cannot be read at present`)
    scanned = batch.scanned.index
  }
  return false
}
