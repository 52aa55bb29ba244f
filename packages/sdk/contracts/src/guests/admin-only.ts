/**
 * The tags that keep operators away from what an admin-only application uses. Operators choose names and may write the
 * tag `hivemind-app`, so neither proves anything. Only roles and admins can write these two. Pure.
 */
import { typedNameOf } from '../life-cycle/names.ts'
import { type GuestRow, replacedIn } from './replacement.ts'
import { APPLICATION_TAG } from './replica.ts'

type Tags = Readonly<Record<string, string>>
interface Tagged {
  readonly tags: Tags
}

/**
 * Marks the volumes and networks of an admin-only application and of its clones, and the guests to which an admin has
 * given one of them. A volume keeps the mark when its application is removed.
 */
export const ADMIN_ONLY_TAG = 'hivemind-admin-only'
export const ADMIN_ONLY_MARK: Tags = { [ADMIN_ONLY_TAG]: 'true' }
/** The mark of a volume that unmarked guests had before. They are reported, but may still start. */
export const LENIENT_MARK: Tags = { [ADMIN_ONLY_TAG]: 'lenient' }

/** Names the application to which an admin has handed a resource. */
export const HANDED_OVER_TAG = 'hivemind-handed-over'

export const isMarked = ({ tags }: Tagged): boolean => tags[ADMIN_ONLY_TAG] !== undefined

/** Whether nodes mount a volume only for replicas and for marked guests. */
export const isStrictlyMarked = (volume: Tagged): boolean =>
  isMarked(volume) && volume.tags[ADMIN_ONLY_TAG] !== LENIENT_MARK[ADMIN_ONLY_TAG]

/** The mark of a resource, for whatever takes its place. */
export function markOf(resource: Tagged | undefined): Tags {
  const value = resource?.tags[ADMIN_ONLY_TAG]
  return value === undefined ? {} : { [ADMIN_ONLY_TAG]: value }
}

export const handedTo = (app: string): Tags => ({ [APPLICATION_TAG]: app, [HANDED_OVER_TAG]: app })

export const isHandedOver = ({ tags }: Tagged): boolean =>
  tags[HANDED_OVER_TAG] !== undefined && tags[HANDED_OVER_TAG] === tags[APPLICATION_TAG]

/**
 * Whether the disks to which `--undo` returns are admin-only. They keep the owner that they had when they were
 * replaced. If none was recorded, they have that of the resource in their place.
 */
export const needsAdminToUndo = (row: GuestRow): boolean => replacedIn(row)?.last?.isAdminOnly ?? isMarked(row)

/** Whether the kept disks that a resource has replaced are admin-only, by their own record or by its present mark. */
export function hasAdminOnlyDisksOf(successor: GuestRow, id: string): boolean {
  const { last, adminOnly = [] } = replacedIn(successor) ?? {}
  return isMarked(successor) || adminOnly.includes(id) || (last?.id === id && last.isAdminOnly === true)
}

/** What an admin must know before `--undo` gives the kept disks to a resource with another owner. */
export function keptDiskWarnings(row: GuestRow): string[] {
  if (needsAdminToUndo(row) === isMarked(row)) return []
  const { name } = typedNameOf(row.name)
  if (isMarked(row)) return [`${name} is admin-only, but operators could write its earlier data`]
  return [`the earlier data of ${name} is admin-only, and operators will be able to read it`]
}
