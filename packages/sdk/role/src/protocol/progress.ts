/**
 * How far roles have followed the cluster, as a role tells its agent, and that agent the one at which a command waits.
 * It has no texts of roles, because any member may ask.
 */
import * as z from 'zod'

/** Request to a role. Its views are counted from the start of its process. */
export const VIEW_PROGRESS = '.progress'
export const viewProgress = z.object({
  newest: z.number(),
  reconciled: z.number(),
  keepsFailing: z.boolean(),
  /** Whether work that `reconcile` has left for later is not done yet. */
  isPending: z.boolean()
})
export type ViewProgress = z.output<typeof viewProgress>

/** What `reconcile` does, as each `pong` tells it. It has only counts, because the agent measures the time. */
export const activity = z.object({
  /** Rises with each call and each sign of its progress; null while no call runs. */
  step: z.number().nullable(),
  /** How many calls in a row have written to the log. */
  writingCalls: z.number()
})
export type Activity = z.output<typeof activity>

/** What a write is about. A new resource goes by its name, because it gets another ID each time. */
export function subjectOf({ body }: { readonly body: object }): string {
  const { event, key, kind, name, id } = body as Partial<Record<string, string>>
  if (event !== undefined) return `event ${event}`
  if (key !== undefined) return `key ${key}`
  return `resource ${kind !== undefined ? `${kind}/${name}` : name !== undefined ? `${name} (${id})` : id}`
}

const heldRoleProgress = z.object({
  role: z.string().regex(/^[\w.-]{1,64}$/),
  /** Time since it last got something that a command can have changed. */
  changedAgoMs: z.number(),
  /** A word in place of the counts, if its process has not told them. */
  views: viewProgress.or(z.enum(['asleep', 'starting', 'working', 'failing']))
})
export type HeldRoleProgress = z.output<typeof heldRoleProgress>

/** The boot of a node, and the number of its last publication. */
const feedVersion = z.tuple([z.number(), z.number()]).readonly()
export type FeedVersion = z.output<typeof feedVersion>

/** More than a node can hold, so that a modified one cannot make the comparison slow. */
const ROLES_MAX = 1_024

export const nodeProgress = z.object({
  appliedIndex: z.number(),
  /** The version of its own services; null if it publishes none. */
  published: feedVersion.nullable(),
  /** The versions that it has of the services of each node; null if none of its roles watches them. */
  received: z.record(z.string(), feedVersion).nullable(),
  roles: z.array(heldRoleProgress).max(ROLES_MAX).readonly()
})
export type NodeProgress = z.output<typeof nodeProgress>
