/** Signing in, and changes of the HTTPS port. */
import * as z from 'zod'
import { PATHS, type RouteName } from '../paths.ts'
import { sha256 } from '../schemas/primitive.ts'

export const accessQuery = z.strictObject({
  route: z.enum(Object.keys(PATHS) as [RouteName, ...RouteName[]]).optional().meta({
    description: 'Also say whether the caller may use this route.'
  }),
  kind: z.string().min(1).max(63).optional().meta({ description: 'For routes of resources: their kind.' }),
  role: z.string().min(1).max(63).optional().meta({ description: 'For role-ask: the role.' }),
  needs: z.enum(['operator', 'admin', 'root']).optional().meta({ description: 'For role-ask: what the ask declares.' }),
  ownNode: z.enum(['true', 'false']).optional().meta({ description: 'For role-ask: what the ask declares.' })
})

export const loginBody = z.strictObject({
  login: z.string().min(1).max(256).meta({ description: 'hml_..., from a login link.' }),
  hash: sha256.meta({ description: 'Hash of the new access token, which the client makes and keeps.' }),
  ttlMs: z
    .int()
    .min(1_000)
    .optional()
    .meta({ description: 'End the token after this time, if the login allows longer.' })
})

export const logoutBody = z.strictObject({})

const file = z.string().regex(/^\/[^\0]{1,4094}$/, 'expected an absolute path on the node')

export const signOnBeginBody = z.strictObject({})
export const signOnParams = z.strictObject({ id: z.string().regex(/^[A-Za-z0-9_-]{43}$/) })
export const signOnBody = loginBody.pick({ hash: true })

/** What is absent stays as it is. */
export const httpsBody = z.strictObject({
  on: z.boolean(),
  listen: z.string().min(1).max(280).optional(),
  files: z.strictObject({ certificateFile: file, keyFile: file }).nullable().optional(),
  monitors: z.array(z.string().min(1).max(64)).max(64).optional()
})
