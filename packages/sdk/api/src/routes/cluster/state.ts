/** The routes for exporting the applied state, and downloading a backup. */
import * as z from 'zod'
import { one } from '../../schemas/envelope.ts'
import { count } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'

/** The applied state in its stored format, which has a version of its own. */
const exportedState = z
  .object({
    chain: z.string().regex(/^[0-9a-f]{64}$/),
    state: z.looseObject({ version: z.literal(1), appliedIndex: count, hash: z.string() })
  })
  .meta({ id: 'ExportedState' })

export const routes = {
  'state-export': {
    about: 'Export the applied state, including hashes of join tokens, with the chain hash of its last entry.',
    method: 'GET',
    path: '/v1/state',
    permission: 'admin',
    needsNoVoter: true,
    response: one('State', exportedState),
    errors: LEADER_ERRORS
  },

  'backup-save': {
    about: 'Download a backup of this agent (docs/how-to/backups.md).',
    method: 'GET',
    path: '/v1/backup',
    permission: 'admin',
    needsNoVoter: true,
    response: z.string(),
    stream: { media: 'application/octet-stream', row: z.string(), when: 'always' },
    errors: LEADER_ERRORS
  }
} as const satisfies Routes
