/** What `checkResource` learns about a write, and what it may answer. */
import type { ResourceRow } from '../state/state.ts'

export interface ResourceWrite {
  /** Whether an admin writes the resource. The log does not keep that. */
  readonly isAdmin?: boolean | undefined
  /** The definition that it replaces; absent for a new resource. */
  readonly before?: ResourceRow['definition'] | undefined
}

/**
 * A reason to refuse the write, null to accept it, or the definition to write instead, with the rights of the caller.
 * The latter counts only from a role that has the kind in `kinds` and in `proposes`.
 */
export type ResourceVerdict = string | null | Pick<ResourceRow, 'definition'>
