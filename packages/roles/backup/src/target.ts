/** Where backups go, and the repository and password of each subject there. Pure. */
import { createHmac, hash } from 'node:crypto'
import { BACKUP_ROLE, type RepositoryAccess, repositoryAccess } from '@hivemind/contracts'
import { folderOf } from '@hivemind/system/restic'
import * as z from 'zod'

/** The whole target is one secret, so that `backup enable` changes it in one write. No resource names this secret. */
export const TARGET_SECRET = `${BACKUP_ROLE}.target`

export const target = z.object({
  location: z.string(),
  keys: repositoryAccess.shape.keys,
  hypervisorKeys: repositoryAccess.shape.keys,
  /** Whether hypervisors had keys of their own, and use `keys` only for the restore from another place. */
  borrowsKeys: z.boolean().optional(),
  /** Whether the first `backup enable` has turned on the default schedule of volumes. */
  savesByDefault: z.boolean().optional(),
  /** Passwords are derived from it, so a restored cluster also opens repositories that are newer than its backup. */
  seed: z.string(),
  /** The lineage of the log that an admin has allowed to write there. A restore begins another one. */
  writer: z.string().nullable(),
  /** When the admin allowed that. Earlier snapshots may be those of another cluster. */
  confirmedAt: z.number()
})
export type Target = z.output<typeof target>

export const derive = (key: string, purpose: string): string => createHmac('sha256', key).update(purpose).digest('hex')

export const digestOf = (text: string): string => hash('sha256', text, 'hex').slice(0, 32)

export const accessTo = ({ location, keys, seed }: Target, subject: string, generation = 1): RepositoryAccess => ({
  repository: `${location}/${folderOf(subject, generation)}`,
  password: derive(seed, subject),
  keys
})

/** The name of the secret with which hypervisors open a repository. The name of its folder is too long. */
export const secretOf = (folder: string): string => `${BACKUP_ROLE}.${digestOf(folder)}`

/** The value of that secret. */
export const grantOf = (target: Target, subject: string, generation: number): string =>
  JSON.stringify({ ...accessTo(target, subject, generation), keys: target.hypervisorKeys })
