/** The routes for single sign-on through an OpenID provider. */
import * as z from 'zod'
import { one } from '../../schemas/envelope.ts'
import { time } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'
import { loginBody, signedIn } from './sessions.ts'

const signOnBegun = z
  .object({
    id: z.string(),
    name: z.string().meta({ description: 'Name of the access token that the person will get.' }),
    url: z.string().meta({ description: 'URL of the sign-in page at the provider.' }),
    code: z.string().meta({ description: 'The code that the page shows or asks for.' }),
    expiresAt: time
  })
  .meta({ id: 'SignOnBegun' })

const signOnFinished = z
  .object({
    token: signedIn.nullable().meta({ description: 'Null while the person has not signed in yet; poll again.' })
  })
  .meta({ id: 'SignOnFinished' })

export const routes = {
  'sign-on-begin': {
    about: "Start signing in with the cluster's OpenID provider.",
    method: 'POST',
    path: '/v1/sign-on',
    permission: 'none',
    body: z.strictObject({}),
    response: one('SignOnBegun', signOnBegun),
    errors: ['HIVE_SIGN_ON', 'HIVE_BUSY']
  },

  'sign-on-finish': {
    about: 'Wait until the person has signed in, and get an access token.',
    method: 'POST',
    path: '/v1/sign-on/{id}',
    permission: 'none',
    params: z.strictObject({ id: z.string().regex(/^[A-Za-z0-9_-]{43}$/) }),
    body: loginBody.pick({ hash: true }),
    response: one('SignOnFinished', signOnFinished),
    errors: ['HIVE_SIGN_ON', ...LEADER_ERRORS]
  }
} as const satisfies Routes
