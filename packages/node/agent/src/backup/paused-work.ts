/**
 * The roles and scheduled jobs that a restored cluster starts by itself, and how to restore it with all of them paused.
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
  importState,
  mayRunOn,
  type Role,
  step
} from '@hivemind/control'
import type { Wal } from '@hivemind/wal'
import { encodeEnvelope } from '@hivemind/wire'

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
}

export const restoredWork = ({ roles, jobs, members }: Control, node: NodeId): RestoredWork => ({
  roles: [...roles.values()].filter(role => mayRunOn(role, { id: node })).map(({ id }) => id),
  rolesWithoutNode: [...roles.values()].filter(role => !mayRunOn(role, { id: node })).map(({ id }) => id),
  namingNodes: [...roles.values()]
    .filter(role => role.selector === undefined && role.members.some(id => members.has(id)))
    .map(role => ({
      role: role.id,
      namesAll: members.size > 1 && [...members.values()].every(member => mayRunOn(role, member))
    })),
  jobs: [...jobs.values()].filter(({ paused }) => !paused).map(({ id }) => id)
})

/**
 * Append entries that pause all work. Roles keep their settings: each is limited to one of the old nodes, which the
 * restore removes, so it runs nowhere until it is added to a node again.
 *
 * @param control - the state after the whole log; it is not changed
 * @returns the state after the new entries
 */
export async function pauseWork(
  wal: Wal,
  control: Control,
  { roles, jobs }: RestoredWork,
  given: { readonly reason: string; readonly actor: string; readonly at: WallMs }
): Promise<Control> {
  const after = importState(exportState(control))
  if ('code' in after) throw new HivemindError(after)
  const [member] = control.members.keys()
  const envelopes = [
    ...(member === undefined
      ? []
      : roles.flatMap(id => {
          const role = control.roles.get(id)
          return role === undefined ? [] : [envelopeOf('role-enabled', limitedTo(role, [member]), given)]
        })),
    ...jobs.map(id => envelopeOf('cron-paused', { id, paused: true }, given))
  ]
  const term = control.appliedTerm
  const entries = envelopes.map((envelope, place) => {
    const at = toIndex(control.appliedIndex + 1 + place)
    const { error } = step(after, { index: at, term, kind: 'command', envelope })
    if (error !== null) throw new HivemindError(error)
    return { index: at, term, kind: 'command' as const, payload: encodeEnvelope(envelope) }
  })
  if (entries.length > 0) await wal.append({ hard: null, truncateFrom: null, entries, commit: after.appliedIndex })
  return after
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

function envelopeOf<Type extends 'role-enabled' | 'cron-paused'>(
  type: Type,
  body: EntryBodies[Type],
  { reason, actor, at }: Parameters<typeof pauseWork>[3]
): Envelope {
  const txid = randomBytes(8).toString('hex')
  return { version: 1, txid, actor, cause: '', reason, trace: '', at, session: '', sequence: 0, type, body }
}
