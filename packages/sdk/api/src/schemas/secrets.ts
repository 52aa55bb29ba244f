/** Secrets: everything but their values. */
import * as z from 'zod'
import { written } from './envelope.ts'
import { index, time } from './primitive.ts'

export const secret = z.object({
  name: z.string(),
  version: z.int().min(1),
  roles: z.array(z.string()).meta({ description: 'Roles that may read it.' }),
  readable: z.boolean().nullable().meta({
    description: 'Whether voters have the key that it is encrypted with; null when no voter answered.'
  }),
  needsOldKey: z.boolean().optional().meta({ description: 'Whether the last rotation has not reached it yet.' }),
  changedIndex: index,
  changedAt: time
}).meta({ id: 'Secret' })
export type Secret = z.output<typeof secret>

const recoveryKey = z.string().nullable().meta({
  description: 'Needed to restore secrets from a backup. It is shown only when a key is made or first used; otherwise null.'
})
export const secretWritten = written
  .extend({
    secret: z.object({ name: z.string(), version: z.int().min(0) }),
    recoveryKey,
    isNewKey: z
      .boolean()
      .optional()
      .meta({ description: 'With a recovery key: false if it is the one of secret-found.' })
  })
  .meta({ id: 'SecretWritten' })
export const secretRemoved = written.extend({ secret: z.object({ name: z.string() }) }).meta({ id: 'SecretRemoved' })
export const secretKeyRotated = z.object({
  index,
  secrets: z.int().min(0),
  unreadable: z.array(z.string()).meta({ description: 'Secrets whose key is lost. Set them again.' }),
  left: z.array(z.string()).meta({ description: 'Secrets that still need the old key. Rotate again.' }),
  recoveryKey: z.string()
}).meta({ id: 'SecretKeyRotated' })
export const secretKeyFounded = z.object({ recoveryKey }).meta({ id: 'SecretKeyFounded' })
export const secretsUnlocked = z.object({ secrets: z.int().min(0) }).meta({ id: 'SecretsUnlocked' })
