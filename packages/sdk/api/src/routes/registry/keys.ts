/** The routes for unique keys, such as an IP address, each of which has at most one holder in the cluster. */
import { NAMES } from '@hivemind/base'
import * as z from 'zod'
import { list, one, written } from '../../schemas/envelope.ts'
import { index, named, reason, time } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'

export const key = named(NAMES.key)
const holder = z.string().regex(/^[\x21-\x7e]{1,128}$/)
const byKey = z.strictObject({ key: key })

const keyClaim = z
  .object({
    key: z.string(),
    holder: z.string().meta({ description: 'Any text, or the kind and name of a resource.' }),
    resource: z.string().nullable().meta({ description: 'ID of the resource that holds it.' }),
    index,
    at: time
  })
  .meta({ id: 'KeyClaim' })
export type KeyClaim = z.output<typeof keyClaim>

const keyWritten = written.extend({ key: z.string(), holder: z.string() }).meta({ id: 'KeyWritten' })

export const routes = {
  'key-list': {
    about: 'List unique keys and their holders.',
    method: 'GET',
    path: '/v1/keys',
    permission: 'viewer',
    query: z.strictObject({
      family: named(NAMES.family).optional().meta({ description: 'Filter by family, the part before the dash: `ip`.' }),
      holder: z.string().max(256).optional(),
      selector: z
        .string()
        .max(2_048)
        .optional()
        .meta({ description: 'Filter by tags of the resource that holds the key.' })
    }),
    response: list('KeyList', keyClaim),
    errors: []
  },

  'key-show': {
    about: 'Show the holder of a unique key.',
    method: 'GET',
    path: '/v1/keys/{key}',
    permission: 'viewer',
    params: byKey,
    response: one('KeyClaim', keyClaim),
    errors: ['HIVE_NOT_FOUND']
  },

  'key-claim': {
    about: 'Claim a unique key. If it is taken, the error names the holder.',
    method: 'POST',
    path: '/v1/keys',
    permission: 'operator',
    needsNoVoter: true,
    body: z.strictObject({ key, holder, reason: reason.optional() }),
    response: one('KeyClaimed', keyWritten),
    errors: LEADER_ERRORS
  },

  'key-release': {
    about: 'Release a unique key.',
    method: 'DELETE',
    path: '/v1/keys/{key}',
    permission: 'operator',
    needsNoVoter: true,
    params: byKey,
    query: z.strictObject({ holder, reason: reason.optional() }),
    response: one('KeyReleased', keyWritten),
    errors: LEADER_ERRORS
  }
} as const satisfies Routes
