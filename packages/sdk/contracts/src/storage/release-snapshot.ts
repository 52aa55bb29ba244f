/**
 * The snapshot that the volumes of an application get before a release may change their data. Pure.
 *
 *     wanted -> taken -> saved
 *        |        |
 *     skipped   dropped
 *
 * The deployer orders it and is its only writer, hypervisors take and keep it, and the backup role has it uploaded. So
 * a release depends neither on the repository nor on what the backup role is busy with.
 *
 * A node may take the snapshot again after a crash, and cannot know whether the release has gone on by then. So each
 * attempt has its time in its name, and only the attempt that the deployer has recorded before it went on is uploaded.
 */
import * as z from 'zod'
import { type DefinitionOf, defineKind } from '../kind.ts'

/** The capabilities of the three roles. The log lists each once its role is enabled and `upgrade finish` has run. */
export const RELEASE_SNAPSHOT_SUPPORT = {
  orders: 'deployer.release-snapshots/1',
  takes: 'hypervisor.release-snapshots/1',
  uploads: 'backup.release-snapshots/1'
} as const

export const SNAPSHOT_REASON_MAX = 300

const time = z.int().min(0).max(8e15)
const reason = z.string().max(SNAPSHOT_REASON_MAX)

export const RELEASE_SNAPSHOT = defineKind('hivemind-release-snapshot', {
  app: z.string().describe('Name of its application.'),
  release: z.int().min(1).describe('Number of the release that it precedes.'),
  state: z.enum(['wanted', 'skipped', 'taken', 'dropped', 'saved']).describe('How far it is.'),
  reason: reason.default('').describe('Why it was skipped or dropped.'),
  at: time.describe('When the snapshot was requested, in milliseconds since 1970. It includes all earlier writes.'),
  orderIndex: z.int().min(0).default(0).describe('Log index of that request, once the snapshot is taken.'),
  volumes: z
    .array(z.object({ id: z.string(), name: z.string(), node: z.string(), takenAt: time.default(0) }))
    .describe('Its volumes, each with its node ID and snapshot time.'),
  isAdminOnly: z.boolean().describe('Whether the application was admin-only at the time.'),
  isPinned: z
    .boolean()
    .default(false)
    .describe('Whether its backup must not expire, because its release is the first to fail since the last good one.')
})
export type ReleaseSnapshot = DefinitionOf<typeof RELEASE_SNAPSHOT>

/** Topic on which hypervisors report on their parts of these snapshots, each under its id in lower case. */
export const RELEASE_SNAPSHOTS = 'hivemind-release-snapshots'

export const releaseSnapshotFact = z.discriminatedUnion('state', [
  z.object({ state: z.literal('taken'), takenAt: time }),
  /** One attempt has failed. That says nothing about an earlier one, which the deployer may have recorded. */
  z.object({ state: z.literal('failed'), reason }),
  /** The attempt that the deployer has recorded is gone. */
  z.object({ state: z.literal('dropped'), reason })
])
export type ReleaseSnapshotFact = z.output<typeof releaseSnapshotFact>

/** A snapshot as `app show` lists it. `expired`: its backup is no longer kept. */
export interface ReleaseSnapshotStatus extends Pick<ReleaseSnapshot, 'release' | 'reason'> {
  readonly state: ReleaseSnapshot['state'] | 'expired'
  readonly at: string
  readonly pinned: boolean
}
