/**
 * The forced configuration: two entries with which a cluster continues after it lost its quorum.
 *
 * If the cluster may continue from an older state, nobody can tell which revocations of tokens were lost, so all tokens
 * are revoked. Nor can anybody tell which open tasks have run since, so those that must not run twice are cancelled.
 * All entries go into one log in a single write, so either the new history begins or nothing has changed.
 */
import { randomBytes } from 'node:crypto'
import {
  type Epoch,
  HivemindError,
  type Index,
  type NodeId,
  type Term,
  index as toIndex,
  type WallMs
} from '@hivemind/base'
import {
  ANY_HOLDER,
  allTokens,
  type Claim,
  type Control,
  type Draft,
  type EntryBodies,
  type Envelope,
  endOfToken,
  exportState,
  importState,
  isRepeatable,
  rowKey,
  step,
  withNodeEvents
} from '@hivemind/control'
import type { Wal } from '@hivemind/wal'
import { encodeEnvelope } from '@hivemind/wire'

export interface ForcedConfiguration {
  readonly how: EntryBodies['cluster-recovered']['how']
  /** SHA-256 of the recovery plan, hexadecimal. */
  readonly plan: string
  readonly survivor: Claim
  /** Members that become voters once they have caught up. */
  readonly others: readonly NodeId[]
  readonly lost: readonly NodeId[]
  readonly lineage: number
  readonly term: Term
  /** Entries that end tokens. They follow in the same write, so no agent starts with a token that was revoked. */
  readonly revocations: ReadonlyArray<Pick<Envelope, 'type' | 'body'>>
  readonly cancelledTasks: readonly string[]
  readonly reason: string
  readonly actor: string
  readonly at: WallMs
}

export interface ForcedEntry {
  readonly index: Index
  readonly term: Term
  readonly epoch: Epoch
  readonly lineage: number
  readonly txid: string
  /** Number of tokens that it ended. */
  readonly revoked: number
  readonly cancelledTasks: readonly string[]
}

/**
 * Append a forced configuration to a log, as committed.
 *
 * @param control - the state after the whole log; it is not changed
 * @throws {HivemindError} HIVE_EPOCH_MISMATCH, HIVE_NAME_TAKEN, HIVE_WAL_*: nothing was written
 */
export async function forceConfiguration(
  wal: Wal,
  control: Control,
  forced: ForcedConfiguration
): Promise<ForcedEntry> {
  const { term, survivor, cancelledTasks } = forced
  const first = toIndex(wal.last().index + 1)
  const txid = randomBytes(8).toString('hex')
  const envelopes = envelopesOf(control.epoch, forced, txid).map(envelope => withNodeEvents(control, envelope))
  const after = tryApply(control, first, term, envelopes)
  await wal.append({
    hard: { term, votedFor: survivor.id },
    truncateFrom: null,
    commit: after.appliedIndex,
    entries: envelopes.map((envelope, at) => ({
      index: toIndex(first + at),
      term,
      kind: kindAt(at),
      payload: encodeEnvelope(envelope)
    }))
  })
  const { epoch, lineage } = after
  return { index: toIndex(first + 1), term, epoch, lineage, txid, revoked: forced.revocations.length, cancelledTasks }
}

const kindAt = (place: number): 'configuration' | 'command' => (place === 0 ? 'configuration' : 'command')

function envelopesOf(from: Epoch, forced: ForcedConfiguration, txid: string): readonly Envelope[] {
  const { how, plan, survivor, others, lost, lineage, reason, actor, at } = forced
  const metadata = { version: 1, txid, actor, cause: '', reason, trace: '', at, session: '', sequence: 0 }
  const voters = { voters: [survivor.id], learners: [...others].sort() }
  const recovered: EntryBodies['cluster-recovered'] = {
    how,
    plan,
    from,
    lineage,
    survivor,
    voters: [survivor.id, ...others].sort(),
    lost
  }
  const cancellations = forced.cancelledTasks.map(task => ({ type: 'task-cancelled', body: { task } }))
  const following = [...forced.revocations, ...cancellations]
  return [
    { ...metadata, type: 'voters-changed', body: voters },
    { ...metadata, type: 'cluster-recovered', body: recovered },
    ...following.map(content => ({ ...metadata, txid: randomBytes(8).toString('hex'), ...content }))
  ]
}

/** Apply the entries to a copy of the state first, since they must not be refused later. */
function tryApply(control: Control, first: Index, term: Term, envelopes: readonly Envelope[]): Control {
  const copy = importState(exportState(control))
  if ('code' in copy) throw new HivemindError(copy)
  for (const [at, envelope] of envelopes.entries()) {
    const { error } = step(copy, { index: toIndex(first + at), term, kind: kindAt(at), envelope })
    if (error !== null) throw new HivemindError(error)
  }
  return copy
}

type Content = Pick<Draft, 'type' | 'body'>

/** Entries that end all access tokens and login links. */
export const accessRevocations = (control: Control): readonly Content[] =>
  allTokens(control).map(token => endOfToken(control, token))

/** Entries that revoke the join tokens that can still be used. */
export const joinRevocations = ({ tokens }: Control, now: WallMs): readonly Content[] =>
  [...tokens.values()]
    .filter(({ revoked, usesLeft, expiresAt }) => !revoked && usesLeft > 0 && expiresAt > now)
    .map(({ id }) => ({ type: 'token-revoked', body: { id } }))

/**
 * The open tasks that a new holder could run again although their action is not repeatable, with those behind them in
 * their queues, in order. A task for a lost node ends by itself, and so does an attempt that was begun with `once`.
 */
export function tasksToCancel(control: Control): readonly string[] {
  const ids: string[] = []
  const queues = new Set<string>()
  for (const [id, open] of control.pending) {
    const task = control.tasks.get(id)
    if (task === undefined || !open.has(ANY_HOLDER)) continue
    const row = control.ledger.get(rowKey(id, ANY_HOLDER))
    if (row?.state === 'begun' && row.once) continue
    if (isRepeatable(control, task) && !queues.has(task.queue)) continue
    ids.push(id)
    if (task.queue !== '') queues.add(task.queue)
  }
  return ids
}
