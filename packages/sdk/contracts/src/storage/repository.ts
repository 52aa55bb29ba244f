/** What the cluster knows about each repository of backups: where it is, and whether it can be read. Pure. */
import * as z from 'zod'
import { defineKind } from '../kind.ts'
import { defineTopic } from '../topic.ts'
import { backupSubject } from './backup.ts'

/** The capability of the backup role that knows `health`. The log lists it once `upgrade finish` has run. */
export const READ_BACK = 'backup.read-back/1'

/** The capability of the backup role that knows `keyId` and `earlier`. */
export const ROTATED_FOLDERS = 'backup.rotated-folders/1'

export const DAMAGE_CAUSE_MAX = 400

const repositoryHealth = z.object({
  /** The folder of the first generation. It changes with the recovery key. */
  firstFolder: z.string().max(160),
  /** Each repair begins another one. */
  generation: z.int().min(1),
  /** When the next part is to be read back. */
  dueAt: z.int().min(0),
  /** When a part was last read back without a fault. */
  readAt: z.int().min(0).optional(),
  /** It is confirmed once the backup role has found it twice in a row. */
  damage: z.object({ cause: z.string().max(DAMAGE_CAUSE_MAX), isConfirmed: z.boolean() }).optional(),
  /** Digest of the sightings that a whole read has refuted. */
  refuted: z.string().max(32).optional()
})
export type RepositoryHealth = z.output<typeof repositoryHealth>

const keyId = z.string().max(16)

export const BACKUP_REPOSITORY = defineKind('hivemind-backup-repository', {
  subject: backupSubject.describe('Whose backups it holds.'),
  granted: z.string().max(32).describe('Digest of the secret that was last written for hypervisors.'),
  prunedAt: z.int().min(0).describe('When it was last pruned, in milliseconds since 1970.'),
  savesByDefault: z
    .boolean()
    .optional()
    .describe('For the cluster: whether its first `backup enable` turned on the default schedule of volumes.'),
  keyId: keyId.optional().describe('The recovery key of its folder, unless that is the key of the first backup.'),
  earlier: z
    .array(z.object({ folder: z.string().max(200), keyId: keyId.optional(), isDamaged: z.boolean() }))
    .optional()
    .describe('The folders of earlier recovery keys that still have backups, the newest first.'),
  health: repositoryHealth.optional().describe('Its generation, the time of its last integrity check, and any damage.')
})

/** The repositories in which a hypervisor has met damage, each by the name of the secret that opens it. */
export const DAMAGE_SIGHTINGS = defineTopic(
  'hivemind-backup-damage',
  z.object({
    sightings: z.array(z.object({ secret: z.string().max(63), at: z.number() }))
  })
)
