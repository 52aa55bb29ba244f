/** The host fact in which a member says that it has been behind for half a minute, and why. Pure. */
import type { NodeId } from '@hivemind/base'
import type { Publication } from '@hivemind/feed'
import type { Kernel } from '../state.ts'

const KEY = 'behind'
const CAUSES = ['disk-hangs', 'disk-full', 'backlog'] as const
export type LagCause = (typeof CAUSES)[number]

/** @param cause - null to withdraw the fact */
export const lagFact = (cause: LagCause | null): Publication => ({
  key: KEY,
  value: cause === null ? null : new TextEncoder().encode(cause)
})

/** @returns null if the member does not say that it is behind */
export function reportedLag({ feed }: Pick<Kernel, 'feed'>, member: NodeId): LagCause | null {
  const value = feed.stored.get(member)?.contents.facts.find(({ key }) => key === KEY)?.value ?? null
  if (value === null) return null
  const named = new TextDecoder().decode(value)
  return CAUSES.find(cause => cause === named) ?? 'backlog'
}
