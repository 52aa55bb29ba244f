/**
 * Deduplication of commands that are in the leader's log but not applied yet, including those of earlier leaders. A
 * repeated command waits for the entry that exists instead of getting a second one.
 *
 * Pure.
 */
import { type Index, type Term, index as toIndex } from '@hivemind/base'
import { type Draft, type Envelope, manifestsIn, previousAnswer } from '@hivemind/control'
import { type Entry, tailAfter } from '@hivemind/raft'
import type { EntryWaiter, Kernel } from '../state.ts'

/** A new leader decodes at most so many inherited entries at once, because it does nothing else meanwhile. */
const INHERITED_MAX = 2_000

/** The unique key of a command; empty when it has no session. */
export const commandKey = ({ session, sequence }: Pick<Draft, 'session' | 'sequence'>): string =>
  session === '' ? '' : `${session}#${sequence}`

/** Everything that waits for the command's entry, if it has one that is not applied yet. */
export function waitersOf(kernel: Kernel, key: string): EntryWaiter[] | undefined {
  const at = key === '' ? undefined : kernel.inFlight.get(key)
  return at === undefined ? undefined : kernel.awaitedEntries.get(at)?.waiters
}

/** Whether a command is in the log already, applied or not. */
export const isKnownCommand = (kernel: Kernel, draft: Draft): boolean =>
  waitersOf(kernel, commandKey(draft)) !== undefined ||
  (draft.session !== '' && previousAnswer(kernel.control, draft.session, draft.sequence) !== null)

/** The content of an entry. The one that this leader proposed need not be decoded again. */
export function envelopeOf(kernel: Kernel, { index, term, kind, payload }: Entry): Envelope | null {
  if (kind === 'noop') return null
  const awaited = kernel.awaitedEntries.get(index)
  return (awaited?.term === term ? awaited.envelope : null) ?? kernel.tools.decodeEnvelope(payload)
}

/** Whether an entry may change a declared type of events. An aborted update brings the earlier permissions back. */
export const mayDeclareEvents = (entry: Draft): boolean =>
  entry.type === 'role-update-decided' || manifestsIn(entry).some(({ events }) => events !== undefined)

/** Leadership begins: find the commands that earlier leaders left in the log. */
export function trackInherited(kernel: Kernel): void {
  kernel.declarationIndex = 0
  if (!knowsInheritedCommands(kernel)) return
  for (const entry of tailAfter(kernel.raft, kernel.control.appliedIndex)) {
    const { index, term } = entry
    const envelope = envelopeOf(kernel, entry)
    if (envelope !== null && mayDeclareEvents(envelope)) kernel.declarationIndex = index
    const key = envelope === null ? '' : commandKey(envelope)
    if (key === '') continue
    if (kernel.awaitedEntries.get(index)?.term !== term)
      kernel.awaitedEntries.set(index, { term, key, waiters: [], envelope })
    kernel.inFlight.set(key, index)
  }
}

/** Whether this leader knows every command in its log. It does at the latest when it has applied the inherited ones. */
export const knowsInheritedCommands = ({ leadsFrom, control }: Kernel): boolean =>
  leadsFrom > 0 && leadsFrom - control.appliedIndex <= INHERITED_MAX

/** Raft appended a proposal: remember what waits for which entry. */
export function trackProposal(kernel: Kernel, id: number, first: Index, term: Term): void {
  const entries = kernel.pendingProposals.get(id)
  kernel.pendingProposals.delete(id)
  for (const [offset, entry] of (entries ?? []).entries()) {
    const at = toIndex(first + offset)
    kernel.awaitedEntries.set(at, { term, ...entry })
    if (entry.key !== '') kernel.inFlight.set(entry.key, at)
  }
}
