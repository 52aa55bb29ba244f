/** The tags that are closed to operators, both in direct writes and in `vm define`. Pure. */
import type { Tags } from '../selector.ts'

/** Roles keep records in tags with our prefix. Two of them hand a resource to a file or to an application. */
const isClosed = (tag: string): boolean =>
  tag.startsWith('hivemind-') && tag !== 'hivemind-source' && tag !== 'hivemind-app'

/** A closed tag that a write sets, changes or removes. */
export const closedTagIn = (after: Tags, before: Tags = {}): string | undefined =>
  Object.keys({ ...after, ...before }).find(tag => isClosed(tag) && after[tag] !== before[tag])
