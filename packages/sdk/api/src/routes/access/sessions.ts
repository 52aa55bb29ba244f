/** The routes for a caller's session: show its identity and permissions, log in with a link, and log out. */
import * as z from 'zod'
import { PATHS, type RouteName } from '../../paths.ts'
import { one, written } from '../../schemas/envelope.ts'
import { sha256, time } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'

export const loginBody = z.strictObject({
  login: z.string().min(1).max(256).meta({ description: 'hml_..., from a login link.' }),
  hash: sha256.meta({ description: 'Hash of the new access token, which the client generates and keeps.' }),
  ttlMs: z
    .int()
    .min(1_000)
    .optional()
    .meta({ description: 'Expire the token after this time, if that is sooner than the login allows.' })
})

const permission = z.enum(['viewer', 'operator', 'admin'])
const tokenPermission = z.enum([...permission.options, 'deployer', 'producer'])
const names = z.array(z.string()).readonly()

const access = z
  .object({
    actor: z
      .string()
      .meta({ description: 'The actor recorded in the log for changes: person:ann, token:ci or account:root.' }),
    permission: tokenPermission.nullable(),
    scope: z
      .object({ apps: names, hosts: names, grants: names, memoryMiB: z.int(), diskMiB: z.int() })
      .optional()
      .meta({ description: 'The scope of a deployer token.' }),
    node: z.string().meta({ description: 'The agent that answers.' }),
    votes: z.boolean().meta({ description: 'Whether that node may make any change without a token.' }),
    token: z
      .object({
        name: z.string(),
        expiresAt: time,
        permission: tokenPermission.nullable().optional().meta({
          description: "The token's own permission, even on the socket; null if it is not valid."
        }),
        events: names.optional().meta({ description: 'On the socket: the types that a producer may append.' })
      })
      .nullable(),
    decision: z.object({ allowed: z.boolean(), reason: z.string() }).nullable().meta({
      description: 'The result for the route in the query; null if the query has none.'
    })
  })
  .meta({ id: 'Access' })
export type Access = z.output<typeof access>

export const signedIn = written
  .extend({
    name: z.string().meta({ description: 'Name of the access token.' }),
    person: z.string(),
    permission,
    expiresAt: time
  })
  .meta({ id: 'SignedIn' })

const signedOut = z
  .object({
    revoked: z
      .string()
      .nullable()
      .meta({ description: 'Name of the token; null if the caller did not present a personal token.' })
  })
  .meta({ id: 'SignedOut' })

export const routes = {
  'access-show': {
    about: 'Show who the caller is, and whether a route is allowed.',
    method: 'GET',
    path: '/v1/access',
    permission: 'viewer',
    openToDeployers: true,
    query: z.strictObject({
      route: z
        .enum(Object.keys(PATHS) as [RouteName, ...RouteName[]])
        .optional()
        .meta({
          description: 'Also report whether the caller may use this route.'
        }),
      consistency: z
        .literal('linearizable')
        .optional()
        .meta({ description: 'First catch up with the leader, so that later reads are current too. Since 0.1.9.' }),
      kind: z.string().min(1).max(63).optional().meta({ description: 'For resource routes: the resource kind.' }),
      role: z.string().min(1).max(63).optional().meta({ description: 'For role-ask: the role.' }),
      needs: z
        .enum(['operator', 'admin', 'root'])
        .optional()
        .meta({ description: 'For role-ask: the value that the request declares.' }),
      ownNode: z
        .enum(['true', 'false'])
        .optional()
        .meta({ description: 'For role-ask: the value that the request declares.' })
    }),
    response: one('Access', access),
    errors: []
  },

  login: {
    about: "Exchange a person's login for an access token. Each login works once, within ten minutes.",
    method: 'POST',
    path: '/v1/login',
    permission: 'none',
    needsNoVoter: true,
    body: loginBody,
    response: one('SignedIn', signedIn),
    errors: LEADER_ERRORS
  },

  logout: {
    about: 'Revoke the access token that the caller presents, if it belongs to a person.',
    method: 'POST',
    path: '/v1/logout',
    permission: 'viewer',
    openToDeployers: true,
    needsNoVoter: true,
    body: z.strictObject({}),
    response: one('SignedOut', signedOut),
    errors: LEADER_ERRORS
  }
} as const satisfies Routes
