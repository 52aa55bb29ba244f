/** The result of applying one committed entry. Pure. */
import type { Epoch, ErrorDetails, Index, NodeId, Term } from '@hivemind/base'
import type { SessionAnswer } from './session-answers.ts'
import type { Failure, JoinRequest, Member } from './state.ts'

/** A change of the applied state that other parts of the agent react to. */
export type Change =
  | { readonly type: 'cluster-created' }
  | { readonly type: 'member-joined'; readonly member: Member; readonly request: string }
  | { readonly type: 'member-gone'; readonly id: NodeId; readonly name: string; readonly how: 'left' | 'removed' }
  | { readonly type: 'member-changed'; readonly member: Member }
  | { readonly type: 'member-failed' | 'member-returned'; readonly failure: Failure }
  | { readonly type: 'voters-changed'; readonly voters: readonly NodeId[]; readonly learners: readonly NodeId[] }
  | { readonly type: 'request-opened'; readonly request: JoinRequest }
  | { readonly type: 'request-decided'; readonly request: JoinRequest }
  /** Roles or their holders changed. */
  | { readonly type: 'roles-changed' }
  | { readonly type: 'epoch-changed'; readonly epoch: Epoch }

/** The answer to the proposer of the entry. */
export interface Outcome {
  readonly index: Index
  readonly term: Term
  /** Epoch after the entry. */
  readonly epoch: Epoch
  /**
   * Null when the entry took effect. Otherwise it only changed the applied index and its session; and a refused
   * approval denied its join request.
   */
  readonly error: ErrorDetails | null
  /**
   * For a repeated command of a session: the first answer, which `error` repeats as well. For a repeated numbered event
   * it is this entry, since the place of the first one is not kept. Nothing changed.
   */
  readonly repeats: SessionAnswer | null
  readonly changes: readonly Change[]
}
