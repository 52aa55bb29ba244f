/** Where backups go, and the repository and password of each subject there. Pure. */
import { createHmac, hash } from 'node:crypto'
import { BACKUP_ROLE, type RepositoryAccess, repositoryAccess } from '@hivemind/contracts'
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
  /** The seeds of later recovery keys, by key ID, the newest last. */
  laterSeeds: z.array(z.tuple([z.string(), z.string()])).optional(),
  /** The lineage of the log that an admin has allowed to write there. A restore begins another one. */
  writer: z.string().nullable(),
  /** When the admin allowed that. Earlier snapshots may be those of another cluster. */
  confirmedAt: z.number()
})
export type Target = z.output<typeof target>

const derive = (key: string, purpose: string): string => createHmac('sha256', key).update(purpose).digest('hex')

export const seedOf = (recoveryKey: string): string => derive(recoveryKey, 'passwords of repositories')

export const digestOf = (text: string): string => hash('sha256', text, 'hex').slice(0, 32)

/** One repository of a subject other than the cluster. */
export interface Place {
  readonly folder: string
  /** The recovery key from which its password is derived; undefined for the key of the first backup. */
  readonly keyId?: string | undefined
}

export function accessTo(target: Target, subject: string, { folder, keyId }: Place): RepositoryAccess {
  const [, seed = target.seed] = target.laterSeeds?.find(([id]) => id === keyId) ?? []
  return { repository: `${target.location}/${folder}`, password: derive(seed, subject), keys: target.keys }
}

/** The name of the secret with which hypervisors open a repository. The name of its folder is too long. */
export const secretOf = (folder: string): string => `${BACKUP_ROLE}.${digestOf(folder)}`

/** The value of that secret. */
export const grantOf = (target: Target, subject: string, place: Place): string =>
  JSON.stringify({ ...accessTo(target, subject, place), keys: target.hypervisorKeys })
