/** The kind of the problem that a node reports about a guest. Decisions read this code, and users read the text. */
import * as z from 'zod'

/**
 * `restoring` is progress, and no failure. A running machine still has the data of a `deleted-disk`, which becomes a
 * `missing-disk` when it stops. Absent without a problem.
 */
export const problemCode = z
  .enum([
    'restoring',
    'damaged-backup',
    'full-disk',
    'full-shared-disk',
    'no-disks',
    'missing-disk',
    'deleted-disk',
    'halted',
    'other'
  ])
  .optional()
  .catch('other')
export type ProblemCode = NonNullable<z.output<typeof problemCode>>
