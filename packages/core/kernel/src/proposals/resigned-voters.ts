/**
 * Voters that resigned because their disk had gone back in time (quarantine.ts). They ask to vote again while they do
 * not vote, which other members may not.
 *
 * Pure.
 */
import type { NodeId } from '@hivemind/base'
import type { Draft, Envelope } from '@hivemind/control'
import type { Kernel } from '../state.ts'

/** An entry was applied without an error: remember who resigned, until it votes again. */
export function recordResignation({ control, resignedVoters }: Kernel, envelope: Envelope | null): void {
  if (envelope?.type !== 'voter-unwanted' && envelope?.type !== 'voter-wanted') return
  const { member } = envelope.body as { readonly member: NodeId }
  const isOwn = envelope.actor === `node:${control.members.get(member)?.name}`
  if (envelope.type === 'voter-unwanted' && isOwn) resignedVoters.add(member)
  else resignedVoters.delete(member)
}

/** Whether a member asks to vote again. */
export const isReturningVoter = ({ resignedVoters }: Kernel, from: NodeId, { type, body }: Draft): boolean =>
  type === 'voter-wanted' && resignedVoters.has(from) && (body as { readonly member: NodeId }).member === from
