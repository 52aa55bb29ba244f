/**
 * Marks: what the role remembers about a machine, because its pool, the token or the roles of its node may change. They
 * are tags of its resource, which earlier releases keep without reading them. Pure.
 */
import type { Tags } from '@hivemind/role'

const TAGS = {
  /** The ID of its pool, which tells a renamed pool from a removed one. */
  poolId: 'hivemind-pool',
  /** The drain times of its pool, which still apply when that is removed. */
  drainSeconds: 'hivemind-drain',
  drainLimitSeconds: 'hivemind-drain-limit',
  /** The `account` of the provider in which it was ordered, or last listed. */
  account: 'hivemind-account',
  /** The ID of its join token. */
  joinToken: 'hivemind-join-token',
  /** Present if it was ordered in a private network. */
  network: 'hivemind-network',
  /** Present if its node kept disks when it last had the role `hypervisor`. */
  keptDisks: 'hivemind-kept-disks',
  /** The `Obstacle` that its `reason` describes, if any. */
  obstacle: 'hivemind-obstacle',
  /** Present while an earlier machine of its pool did not start (`machines/start-failures.ts`). */
  failedStart: 'hivemind-failed-start',
  /** Present once its node has answered while the provider did not list it (`machines/untracked.ts`). */
  untracked: 'hivemind-untracked'
} as const
type Name = keyof typeof TAGS

export type Marks = { readonly [Mark in Name]?: string | undefined }

/** What holds a machine up: a refused order, what its boot script reports, or ports that do not answer. */
export type Obstacle = 'refused' | 'boot' | 'unreached'

export const readMarks = (tags: Tags): Marks =>
  Object.fromEntries(
    Object.entries(TAGS).flatMap(([name, tag]) => (tags[tag] === undefined ? [] : [[name, tags[tag]]]))
  )

/** @param marks - those to change; undefined removes one */
export function withMarks(tags: Tags, marks: Marks): Tags {
  const changed = new Map(Object.entries(tags))
  for (const [name, value] of Object.entries(marks)) {
    if (value === undefined) changed.delete(TAGS[name as Name])
    else changed.set(TAGS[name as Name], value)
  }
  return Object.fromEntries(changed)
}

export const poolMarks = (pool: {
  readonly id: string
  readonly drainSeconds: number
  readonly drainLimitSeconds?: number | undefined
}): Marks => ({
  poolId: pool.id,
  drainSeconds: String(pool.drainSeconds),
  drainLimitSeconds: String(pool.drainLimitSeconds ?? 0)
})
