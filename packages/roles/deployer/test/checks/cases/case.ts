/** What a test says about one check, and the parts that many cases share. */
import type { Order, Scene, Terms } from '../orders.ts'

export interface Case extends Scene {
  /** The kind of the consequence, and its text. */
  readonly line: RegExp
  /** The orders that get it, and those that neither get it nor are refused. */
  readonly orders: readonly Order[]
  readonly spared?: readonly Order[]
}

/** By the name of a check. */
export type Cases = Readonly<Record<string, Case>>

export const APPLIES = ['apply', 'apply --no-start'] as const
export const RELEASES = ['apply', 'rollback', 'restart', 'env'] as const
export const STARTS = ['scale from 0', 'start', 'first start'] as const
export const SHRINKING = ['scale to 0', 'stop', 'remove'] as const
export const RESTORES = ['restore', 'undo', 'refresh'] as const
export const RUNS = ['run', 'run job', 'trigger', 'cp'] as const

export const CALLER = { front: { dependsOn: [{ service: 'web', condition: 'started' }] } }
export const TAKEOVER = { apply: { takeFrom: 'blog' } }

export function token(memoryMiB = 8_192): Terms {
  const apps = ['shop', 'staging', 'origin']
  const grants = ['restores', 'run', 'exec']
  return { asker: { permission: 'deployer', scope: { apps, hosts: [], grants, memoryMiB, diskMiB: 100_000 } } }
}
