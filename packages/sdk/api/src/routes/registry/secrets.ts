/** The routes for secrets and the key that encrypts them. No response or error contains the value of a secret. */
import { LIMITS, NAMES } from '@hivemind/base'
import * as z from 'zod'
import { list, one, written } from '../../schemas/envelope.ts'
import { index, reason, reasonQuery, time } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'

const name = z.string().regex(NAMES.secret.pattern, `expected ${NAMES.secret.expected}`)
const secretParams = z.strictObject({ name })
/** The length of the largest secret in base64. */
const TEXT_MAX = Math.ceil(LIMITS.secretBytesMax / 3) * 4

const secret = z
  .object({
    name: z.string(),
    version: z.int().min(1),
    roles: z.array(z.string()).meta({ description: 'Roles that may read it.' }),
    readable: z.boolean().nullable().meta({
      description: 'Whether voters have the key that it is encrypted with; null when no voter answered.'
    }),
    needsOldKey: z.boolean().optional().meta({ description: 'True if the last rotation has not re-encrypted it yet.' }),
    changedIndex: index,
    changedAt: time
  })
  .meta({ id: 'Secret' })
export type Secret = z.output<typeof secret>

const recoveryKey = z.string().nullable().meta({
  description: 'Needed to restore secrets from a backup. It is shown only once, when the key is new; otherwise null.'
})

const secretWritten = written
  .extend({
    secret: z.object({ name: z.string(), version: z.int().min(0) }),
    recoveryKey,
    isNewKey: z.boolean().optional().meta({
      description: 'On the first use of a key: false if the key came from secret-found, and is not shown again.'
    })
  })
  .meta({ id: 'SecretWritten' })

const secretRemoved = written.extend({ secret: z.object({ name: z.string() }) }).meta({ id: 'SecretRemoved' })

const secretKeyRotated = z
  .object({
    index,
    secrets: z.int().min(0),
    unreadable: z.array(z.string()).meta({ description: 'Secrets whose key is lost. Set them again.' }),
    left: z.array(z.string()).meta({ description: 'Secrets that still need the old key. Rotate again.' }),
    recoveryKey: z.string()
  })
  .meta({ id: 'SecretKeyRotated' })

const secretKeyFounded = z.object({ recoveryKey }).meta({ id: 'SecretKeyFounded' })
const secretsUnlocked = z.object({ secrets: z.int().min(0) }).meta({ id: 'SecretsUnlocked' })

export const routes = {
  'secret-list': {
    about: 'List secrets, without their values.',
    method: 'GET',
    path: '/v1/secrets',
    permission: 'viewer',
    response: list('SecretList', secret),
    errors: []
  },

  'secret-show': {
    about: 'Show a secret, without its value.',
    method: 'GET',
    path: '/v1/secrets/{name}',
    permission: 'viewer',
    params: secretParams,
    response: one('Secret', secret),
    errors: ['HIVE_NOT_FOUND']
  },

  'secret-set': {
    about: 'Set the value of a secret, or the roles that may read it.',
    method: 'POST',
    path: '/v1/secrets',
    permission: 'admin',
    body: z.strictObject({
      name,
      value: z
        .string()
        .max(TEXT_MAX, `expected at most ${LIMITS.secretBytesMax} bytes`)
        .regex(/^[A-Za-z0-9+/]*={0,2}$/, 'expected base64')
        .optional()
        .meta({ description: 'The value in base64. If omitted, the secret keeps its value.' }),
      roles: z
        .array(z.string().regex(/^[a-z][a-z0-9-]{0,62}$/))
        .max(LIMITS.roleWordsMax)
        .optional()
        .meta({ description: 'Roles that may read it. If omitted, they stay the same; a new secret has none.' }),
      reason: reason.optional()
    }),
    response: one('SecretSet', secretWritten),
    errors: LEADER_ERRORS
  },

  'secret-remove': {
    about: 'Remove a secret.',
    method: 'DELETE',
    path: '/v1/secrets/{name}',
    permission: 'admin',
    params: secretParams,
    query: reasonQuery,
    response: one('SecretRemoved', secretRemoved),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'secret-rotate': {
    about: 'Encrypt all secrets with a new key. Only this response contains the new recovery key.',
    method: 'POST',
    path: '/v1/secret-keys/rotate',
    permission: 'admin',
    body: z.strictObject({
      recoveryKey: z
        .string()
        .max(256)
        .optional()
        .meta({
          description:
            'The new key, generated and saved by the caller. An interrupted rotation finishes automatically only if ' +
            'this is given.'
        }),
      reason: reason.optional()
    }),
    response: one('SecretKeyRotated', secretKeyRotated),
    errors: LEADER_ERRORS
  },

  'secret-found': {
    about: 'Create the first key of a new cluster. Only the first response contains the recovery key.',
    method: 'POST',
    path: '/v1/secret-keys/found',
    permission: 'admin',
    body: z.strictObject({}),
    response: one('SecretKeyFounded', secretKeyFounded),
    errors: LEADER_ERRORS
  },

  'secret-unlock': {
    about: 'Make secrets readable with a recovery key, after all voters that had the key are lost.',
    method: 'POST',
    path: '/v1/secret-keys/unlock',
    permission: 'admin',
    body: z.strictObject({ recoveryKey: z.string().max(256) }),
    response: one('SecretsUnlocked', secretsUnlocked),
    errors: LEADER_ERRORS
  }
} as const satisfies Routes
