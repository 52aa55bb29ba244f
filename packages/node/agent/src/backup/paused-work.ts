/**
 * The roles and scheduled jobs of a restored cluster, and the entries that put them on hold or pause them.
 *
 * A restored cluster often runs beside the one that was backed up: after a drill, or when that one turns out to be
 * alive. Two clusters that serve the same names or run the same jobs do damage.
 */
import { randomBytes } from 'node:crypto'
import { HivemindError, type NodeId, index as toIndex, type WallMs } from '@hivemind/base'
import {
  type Control,
  type EntryBodies,
  type Envelope,
  exportState,
  HOLD_KIND,
  importState,
  isOnHold,
  mayRunOn,
  precheck,
  type Role,
  step
} from '@hivemind/control'
import type { Wal } from '@hivemind/wal'
import { encodeEnvelope } from '@hivemind/wire'
import { heldWork } from '../recovery/held-work.ts'

export interface RestoredWork {
  /** Roles that may run on the restored node, which is new and has no tags. */
  readonly roles: readonly string[]
  /** Roles that cannot run there, because they were enabled for old nodes, by name or by tags. */
  readonly rolesWithoutNode: readonly string[]
  /**
   * Roles that were enabled for nodes by name. `namesAll` is true if the cluster had several nodes, and the role named
   * all of them.
   */
  readonly namingNodes: ReadonlyArray<{ readonly role: string; readonly namesAll: boolean }>
  /** Jobs that are not paused. */
  readonly jobs: readonly string[]
  /** Roles whose consumers and schedules wait for an admin, as the jobs do. */
  readonly rolesOnHold: readonly string[]
}

export const restoredWork = ({ roles, jobs, members, consumers }: Control, node: NodeId): RestoredWork => ({
  roles: [...roles.values()].filter(role => mayRunOn(role, { id: node })).map(({ id }) => id),
  rolesWithoutNode: [...roles.values()].filter(role => !mayRunOn(role, { id: node })).map(({ id }) => id),
  namingNodes: [...roles.values()]
    .filter(role => role.selector === undefined && role.members.some(id => members.has(id)))
    .map(role => ({
      role: role.id,
      namesAll: members.size > 1 && [...members.values()].every(member => mayRunOn(role, member))
    })),
  jobs: [...jobs.values()].filter(({ paused }) => !paused).map(({ id }) => id),
  rolesOnHold: heldWork({ roles, jobs, consumers }).roles
})

interface Author {
  readonly reason: string
  readonly actor: string
  readonly at: WallMs
}

interface Pause extends Author {
  /** Whether to pause all roles and jobs, in addition to the hold. */
  readonly paused: boolean
}

/**
 * Append the entries that keep a restored cluster from doing the work of its original.
 *
 * @param control - the state after the whole log; it is not changed
 * @returns the state after the new entries
 */
export async function pauseWork(wal: Wal, control: Control, work: RestoredWork, pause: Pause): Promise<Control> {
  const hold = fitsHold(control, work, pause) ? holdEntries(control, work, pause) : []
  const envelopes = [...hold, ...(pause.paused ? pauseEntries(control, work, pause) : [])]
  if (envelopes.length === 0) return control
  const after = importState(exportState(control))
  if ('code' in after) throw new HivemindError(after)
  const term = control.appliedTerm
  const entries = envelopes.map((envelope, place) => {
    const at = toIndex(control.appliedIndex + 1 + place)
    const { error } = step(after, { index: at, term, kind: 'command', envelope })
    if (error !== null) throw new HivemindError(error)
    return { index: at, term, kind: 'command' as const, payload: encodeEnvelope(envelope) }
  })
  await wal.append({ hard: null, truncateFrom: null, entries, commit: after.appliedIndex })
  return after
}

/** A state with the most resources or keys has no room for the hold. It must still be restored, and so is paused. */
export const fitsHold = (control: Control, work: RestoredWork, author: Author): boolean =>
  holdEntries(control, work, author).every(entry => precheck(control, entry) === null)

function holdEntries(control: Control, { rolesOnHold, jobs }: RestoredWork, author: Author): Envelope[] {
  if (rolesOnHold.length + jobs.length === 0 || isOnHold(control)) return []
  const id = `R${randomBytes(8).toString('hex')}`
  const hold = { id, kind: HOLD_KIND, name: 'restore', definition: {}, tags: {}, parent: '', keys: [] }
  return [envelopeOf('resource-created', hold, author)]
}

/**
 * Roles keep their settings: each is limited to one of the old nodes, which the restore removes, so it runs nowhere
 * until it is added to a node again.
 */
function pauseEntries(control: Control, { roles, jobs }: RestoredWork, pause: Pause): Envelope[] {
  const [member] = control.members.keys()
  return [
    ...roles.flatMap(id => {
      const role = control.roles.get(id)
      if (role === undefined || member === undefined) return []
      return envelopeOf('role-enabled', limitedTo(role, [member]), pause)
    }),
    ...jobs.map(id => envelopeOf('cron-paused', { id, paused: true }, pause))
  ]
}

function limitedTo(role: Role, members: Role['members']): EntryBodies['role-enabled'] {
  const {
    id,
    revision,
    changedIndex: _index,
    changedAt: _at,
    grantedIndex: _granted,
    update: _update,
    selector: _tags,
    ...rest
  } = role
  return { ...rest, role: id, from: revision, members }
}

function envelopeOf<Type extends 'resource-created' | 'role-enabled' | 'cron-paused'>(
  type: Type,
  body: EntryBodies[Type],
  { reason, actor, at }: Author
): Envelope {
  const txid = randomBytes(8).toString('hex')
  return { version: 1, txid, actor, cause: '', reason, trace: '', at, session: '', sequence: 0, type, body }
}
