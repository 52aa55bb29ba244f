/** The routes for the HTTPS port of an agent. */
import * as z from 'zod'
import { list, one } from '../../schemas/envelope.ts'
import type { Routes } from '../../schemas/route.ts'

const file = z.string().regex(/^\/[^\0]{1,4094}$/, 'expected an absolute path on the node')

/** A setting that the request omits keeps its value. */
const httpsBody = z.strictObject({
  on: z.boolean(),
  listen: z.string().min(1).max(280).optional(),
  files: z.strictObject({ certificateFile: file, keyFile: file }).nullable().optional(),
  monitors: z.array(z.string().min(1).max(64)).max(64).optional()
})

const https = z
  .object({
    on: z.boolean(),
    turnedOff: z.boolean().optional().meta({ description: 'True if the port is off because an admin has closed it.' }),
    listen: z.string().meta({ description: 'host:port; empty when the port is off.' }),
    url: z.string().meta({ description: 'Addresses at which other machines can reach the port.' }),
    certificate: z.string().meta({ description: 'PEM.' }),
    pin: z.string().meta({
      description:
        'SHA-256 of the certificate in base64url. Empty if it is signed by a CA, which clients trust instead.'
    }),
    certificateFile: z.string().meta({ description: "Empty for the agent's self-signed certificate." }),
    keyFile: z.string(),
    monitors: z.array(z.string()).meta({ description: 'Networks that may read metrics and health without a token.' }),
    problem: z.string().meta({ description: 'Why the port is not open; empty when it is.' })
  })
  .meta({ id: 'Https' })
export type Https = z.output<typeof https>

const voterPort = z
  .object({
    id: z.string(),
    name: z.string(),
    state: z
      .enum(['open', 'closed', 'unknown'])
      .meta({ description: 'Unknown if the voter does not report it, and closed if it is shut out.' }),
    url: z.string().meta({ description: 'Empty unless the port is open.' }),
    certificate: z.string().meta({ description: 'PEM. Accept only its first certificate, regardless of its issuer.' }),
    ownCertificate: z
      .string()
      .optional()
      .meta({
        description:
          "The agent's self-signed certificate in PEM, if it presents a different one by default. It is never " +
          'renewed. A client gets it by offering `hivemind-pin/PIN` in ALPN, where PIN is its SHA-256 in base64url.'
      })
  })
  .meta({ id: 'VoterPort' })
export type VoterPort = z.output<typeof voterPort>

export const routes = {
  'https-show': {
    about: 'Show the HTTPS port of this agent, with its certificate.',
    method: 'GET',
    path: '/v1/https',
    permission: 'viewer',
    response: one('Https', https),
    errors: []
  },

  'https-list': {
    about: 'List the HTTPS ports of the voters, so that a client can fail over to another voter.',
    method: 'GET',
    path: '/v1/https/voters',
    permission: 'viewer',
    openToDeployers: true,
    response: list('VoterPortList', voterPort),
    errors: []
  },

  'https-set': {
    about: 'Open, change or close the HTTPS port of this agent.',
    method: 'POST',
    path: '/v1/https',
    permission: 'admin',
    needsNoVoter: true,
    body: httpsBody,
    response: one('HttpsChanged', https),
    errors: ['HIVE_API_LISTEN', 'HIVE_API_CERTIFICATE']
  }
} as const satisfies Routes
