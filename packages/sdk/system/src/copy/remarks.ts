/** What the sender of an exact archive says about an entry, in the comment of its extended header. Pure. */
import { escapePath, unescapePath } from './names.ts'

export interface Remarks {
  readonly hasHoles?: boolean
  /** It was listed in its folder, and has vanished before its turn. */
  readonly isGone?: boolean
  /** What the source has and the copy lacks, such as an ACL. */
  readonly dropped?: string
}

/** @returns undefined if there is nothing to say */
export const commentOf = (remarks: Remarks): string | undefined =>
  Object.values(remarks).some(Boolean) ? escapePath(JSON.stringify(remarks)) : undefined

export function remarksIn(comment: string | undefined): Remarks {
  if (comment === undefined) return {}
  const { hasHoles, isGone, dropped } = Object(JSON.parse(unescapePath(comment))) as Record<string, unknown>
  return { hasHoles: hasHoles === true, isGone: isGone === true, dropped: typeof dropped === 'string' ? dropped : '' }
}
