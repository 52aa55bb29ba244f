/**
 * Finds the entries that this node must keep for consumers. Voters keep them for roles with one holder, because any
 * node can read from a voter. Each node keeps them for its own consumers of a role that runs on every node.
 */
import type { Index } from '@hivemind/base'
import { type Consumer, type Control, declaredConsumers, heirsOf, type Retirement, runsOn } from '@hivemind/control'
import type { Kernel } from '@hivemind/kernel'
import type { Wal } from '@hivemind/wal'
import { readEnvelope } from '@hivemind/wire'
import type { Events } from '../events/event-reader.ts'
import type { UnreadEntries } from '../storage/log-retention.ts'
import { checkpointPath, localCheckpoints } from './consumers/checkpoints.ts'
import { pendingTarget } from './consumers/decisions.ts'

export interface UnreadSources {
  readonly kernel: Pick<Kernel, 'self' | 'control'>
  readonly wal: Pick<Wal, 'first' | 'read'>
  readonly events: Pick<Events, 'check' | 'positionAt'>
  readonly dataDirectory: string
}

const DISABLED_MS = 30 * 24 * 3_600_000

export async function findUnreadEntries(sources: UnreadSources): Promise<UnreadEntries[]> {
  const { self, control } = sources.kernel
  const own = [...control.consumers.values()].filter(({ member }) =>
    member === '' ? control.voters.includes(self) : member === self
  )
  const found = own.map(async (record): Promise<UnreadEntries[]> => {
    const { role, name: consumer, retirement } = record
    if (isEnabled(control, record)) return [{ role, consumer, after: await startOf(sources, record), keptUntil: null }]
    if (retirement === undefined || !mayReturn(control, record, retirement)) return []
    const disabledAt = await timeOf(sources, retirement.index)
    if (disabledAt === null) return []
    const after = await placeOf(sources, record)
    // Once some of its entries are gone, keeping the others would not let it continue exactly.
    return after + 1 < sources.wal.first() ? [] : [{ role, consumer, after, keptUntil: disabledAt + DISABLED_MS }]
  })
  return (await Promise.all(found)).flat()
}

/** A role for every node also has a record without a member, which no holder follows. */
function isEnabled(control: Control, { role: id, name, member }: Consumer): boolean {
  const role = control.roles.get(id)
  if (role === undefined || !declaredConsumers(role).some(spec => spec.name === name)) return false
  return member === '' ? role.holders > 0 : role.holders === 0 && runsOn(control, role, member)
}

/** Whether the work of a disabled consumer was neither given up nor passed on to a successor. */
const mayReturn = (control: Control, { id }: Consumer, { successors, openTo }: Retirement): boolean =>
  successors.length === 0 && openTo !== '' && heirsOf(control, id).length === 0

/** A successor that has not taken over yet will begin where its predecessors are. */
async function startOf(sources: UnreadSources, record: Consumer): Promise<number> {
  const { consumers } = sources.kernel.control
  const records = record.succession?.from.flatMap(({ id }) => consumers.get(id) ?? []) ?? [record]
  return Math.min(...(await Promise.all(records.map(async one => await placeOf(sources, one)))))
}

/** A move counts at once, because a nearly full disk may refuse the checkpoint that follows it. */
async function placeOf(sources: UnreadSources, record: Consumer): Promise<number> {
  const checkpoint =
    record.member === ''
      ? record.checkpoint
      : await localCheckpoints(checkpointPath(sources, record), sources.events).read(record)
  return pendingTarget({ record, checkpoint }) ?? checkpoint.scanned ?? 0
}

/** @returns null if the log no longer has that entry */
async function timeOf({ wal }: UnreadSources, index: Index): Promise<number | null> {
  const [entry] = index < wal.first() ? [] : await wal.read(index, index, 1)
  const found = entry && readEnvelope(entry.payload)
  return found === undefined || 'error' in found ? null : found.envelope.at
}
