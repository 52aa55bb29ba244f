/** No node applies an entry that a member with a changed program made up, whether it came by Raft or a relay. Pure. */
import type { Checker } from '../history.ts'

/** The payload of every such entry. */
export const FORGED_PAYLOAD = '{"type":"forged"}'

export const forgedNeverApplied = (): Checker => ({
  name: 'forged-never-applied',
  check: seen => seen.type === 'applied' && seen.mark.content === FORGED_PAYLOAD
    ? `no node applies a forged entry; ${seen.node} did at ${seen.mark.index}`
    : null
})
