/**
 * The host fact in which a member says that a role keeps failing there. Its value is the fence under which the role
 * fails, and becomes 0 when the member is willing to try again. Pure.
 */
import type { NodeId } from '@hivemind/base'
import type { Publication } from '@hivemind/feed'
import type { Kernel } from '../state.ts'

const keyOf = (role: string): string => `failed/${role}`

/** @param fence - null to withdraw the fact */
export const failureFact = (role: string, fence: number | null): Publication => ({
  key: keyOf(role),
  value: fence === null ? null : new TextEncoder().encode(String(fence))
})

/** @returns null if the role has not failed on the member */
export function failedFence({ feed }: Pick<Kernel, 'feed'>, role: string, member: NodeId): number | null {
  const key = keyOf(role)
  const value = feed.stored.get(member)?.contents.facts.find(fact => fact.key === key)?.value ?? null
  return value === null ? null : Math.max(0, Number(new TextDecoder().decode(value)) || 0)
}
