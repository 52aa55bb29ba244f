/** Copies of volumes, as the deployer orders them for a clone, and hypervisors make them. Pure. */
import * as z from 'zod'

/** The field `copy` of a volume. Such a volume is deleted with its resource, at once. */
export const volumeCopy = z.object({
  /** The copies of one set are taken at the same instant, even on several nodes. */
  set: z.string().max(128),
  /** The number of volumes in the set. None is copied before the log has all of them. */
  count: z.int().min(1),
  /** Name of a volume of the same node. Without it, the copy begins empty, like a new volume. */
  of: z.string().max(100).optional(),
  /** Longest time for which writes to the originals wait. */
  freezeSeconds: z.number().positive().max(600)
})
export type VolumeCopy = z.output<typeof volumeCopy>

/** When its originals were frozen, in milliseconds since 1970. It is there once the copy is complete. */
export const copiedAt = z.int().min(0).max(8e15).optional()

const reported = z.object({ install: z.int(), problem: z.string(), copiedAt })

/** @param fact - what the node of the copy reports about it on the topic `guests` */
export function copyStatus(fact: unknown): { readonly copiedAt: number | undefined; readonly problem: string } {
  const { install = 0, problem = '', copiedAt } = reported.safeParse(fact).data ?? {}
  return install > 0 ? { copiedAt, problem: '' } : { copiedAt: undefined, problem }
}
