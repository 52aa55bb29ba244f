/** Secrets. The value never appears in an error. */
import { LIMITS, NAMES } from '@hivemind/base'
import * as z from 'zod'
import { reason } from '../schemas/primitive.ts'

const name = z.string().regex(NAMES.secret.pattern, `expected ${NAMES.secret.expected}`)
export const secretParams = z.strictObject({ name })
const TEXT_MAX = Math.ceil(LIMITS.secretBytesMax / 3) * 4
export const secretBody = z.strictObject({
  name,
  value: z.string().max(TEXT_MAX, `expected at most ${LIMITS.secretBytesMax} bytes`)
    .regex(/^[A-Za-z0-9+/]*={0,2}$/, 'expected base64').optional()
    .meta({ description: 'The value in base64. Without it the secret keeps its value.' }),
  roles: z.array(z.string().regex(/^[a-z][a-z0-9-]{0,62}$/)).max(LIMITS.roleWordsMax).optional()
    .meta({ description: 'Roles that may read it. Without them they stay the same; a new secret has none.' }),
  reason: reason.optional()
})
export const secretUnlockBody = z.strictObject({ recoveryKey: z.string().max(256) })
export const secretRotateBody = z.strictObject({
  recoveryKey: z.string().max(256).optional().meta({
    description: 'The new key, which the caller has made and kept. Only with it does an interrupted rotation finish by itself.'
  }),
  reason: reason.optional()
})
