/** Access from other machines: signing in, and the HTTPS port of a node. */
import * as z from 'zod'
import { written } from './envelope.ts'
import { time } from './primitive.ts'

const permission = z.enum(['viewer', 'operator', 'admin'])
const tokenPermission = z.enum([...permission.options, 'deployer'])
const names = z.array(z.string()).readonly()

export const access = z.object({
  actor: z.string().meta({ description: 'Who the log names for changes: person:ann, token:ci or account:root.' }),
  permission: tokenPermission.nullable(),
  scope: z.object({ apps: names, hosts: names, grants: names, memoryMiB: z.int(), diskMiB: z.int() }).optional()
    .meta({ description: 'What a deployer is limited to.' }),
  node: z.string().meta({ description: 'The agent that answers.' }),
  votes: z.boolean().meta({ description: 'Whether that node may change everything by itself.' }),
  token: z.object({
    name: z.string(),
    expiresAt: time,
    permission: tokenPermission.nullable().optional().meta({
      description: 'What the token itself permits, also on the socket; null if it is not valid.'
    })
  }).nullable(),
  decision: z.object({ allowed: z.boolean(), reason: z.string() }).nullable().meta({
    description: 'About the route in the query; null without one.'
  })
}).meta({ id: 'Access' })
export type Access = z.output<typeof access>

export const signedIn = written.extend({
  name: z.string().meta({ description: 'Name of the access token.' }),
  person: z.string(),
  permission,
  expiresAt: time
}).meta({ id: 'SignedIn' })

export const signedOut = z.object({
  revoked: z.string().nullable().meta({ description: 'Name of the token; null if the caller showed none of a person.' })
}).meta({ id: 'SignedOut' })

export const signOnBegun = z.object({
  id: z.string(),
  name: z.string().meta({ description: 'Name of the access token that the person will get.' }),
  url: z.string().meta({ description: 'The page of the provider on which the person signs in.' }),
  code: z.string().meta({ description: 'The code that the page shows or asks for.' }),
  expiresAt: time
}).meta({ id: 'SignOnBegun' })

export const signOnFinished = z.object({
  token: signedIn.nullable().meta({ description: 'Null while the person has not signed in yet; ask again.' })
}).meta({ id: 'SignOnFinished' })

export const https = z.object({
  on: z.boolean(),
  listen: z.string().meta({ description: 'host:port; empty when the port is off.' }),
  url: z.string().meta({ description: 'Where other machines reach it.' }),
  certificate: z.string().meta({ description: 'PEM.' }),
  pin: z.string().meta({
    description: 'SHA-256 of the certificate in base64url. Empty if an authority signed it, which clients then trust.'
  }),
  certificateFile: z.string().meta({ description: 'Empty for a certificate that the agent made for itself.' }),
  keyFile: z.string(),
  monitors: z.array(z.string()).meta({ description: 'Networks that read metrics and health without a token.' }),
  problem: z.string().meta({ description: 'Why the port is not open; empty when it is.' })
}).meta({ id: 'Https' })
export type Https = z.output<typeof https>
