/** Selects resources of a kind. Those that cannot be used are left out. Pure. */
import type { ResourceRow } from '@hivemind/role'

/** @param read - returns what is wrong with a resource that cannot be used */
export const validRows = <One extends object>(
  rows: readonly ResourceRow[], kind: string, read: (row: ResourceRow) => One | string
): readonly One[] => rows.filter(row => row.kind === kind).map(read).filter(one => typeof one !== 'string')
