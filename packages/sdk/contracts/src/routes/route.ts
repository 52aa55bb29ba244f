/** Routes of the role `nginx`, and what its nodes publish. The role `certificates` reads both. Pure. */
import * as z from 'zod'
import { type DefinitionOf, defineKind, withoutDefaults } from '../kind.ts'
import { defineTopic } from '../topic.ts'

/** A route keeps only a few purges, because each request is compared with all of them. */
export const PURGES_MAX = 32

export const DIRECTIVES_MAX = 32

/** A path, as in a route, and all below it. */
const purge = z.strictObject({ path: z.string().max(512), number: z.int().min(1) })
export type Purge = z.output<typeof purge>

const label = z
  .string()
  .max(63)
  .regex(/^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/, 'expected lower-case letters, digits and dashes')

/** The name of the group for the instances that are in no other. */
export const OTHERS = '*'

/** Instances of a service that share a part of the requests. One that is in several groups counts for the first. */
const group = z.strictObject({
  name: z
    .string()
    .max(63)
    .refine(name => name === OTHERS || label.safeParse(name).success, 'expected a tag, or *'),
  weight: z.int().min(0).max(1_000),
  /** Ids of guests in small letters, or names of nodes. Without it, those that have the name of the group as a tag. */
  instances: z.array(label).max(400).optional()
})
export type RouteGroup = z.output<typeof group>

const line = z.string().max(1_024)
const time = z.iso.datetime()

/** What users set on a route. */
export const routeSettings = {
  to: z
    .array(line)
    .min(1)
    .max(64)
    .describe('Where requests go: service:NAME, a URL, tcp://HOST:PORT, unix:/SOCKET, redirect:URL, or files:/DIR.'),
  sticky: z
    .enum(['none', 'cookie', 'address'])
    .describe('Sticky sessions: keep a client on one instance, by cookie or by address.')
    .default('none'),
  slots: z
    .int()
    .min(0)
    .max(10_000)
    .describe('Concurrent requests per instance; 0 to learn the limit automatically.')
    .default(0),
  timeoutSeconds: z.int().min(1).max(86_400).describe('Maximum time to wait for data from an instance.').default(60),
  streaming: z
    .boolean()
    .describe('Stream data without buffering, and keep idle connections open for an hour.')
    .default(false),
  bodyMiB: z.int().min(1).max(1_048_576).describe('Maximum request body size.').default(100),
  maintenance: line.describe('Answer all requests with this text and status 503.').default(''),
  directives: z.array(line).max(DIRECTIVES_MAX).describe('Directives of nginx.').default([]),
  test: z
    .string()
    .max(600)
    .describe('Readiness check that an instance must pass before it gets traffic, such as "GET /healthz 204".')
    .default(''),
  rate: z.string().max(40).describe('Rate limit, such as 100/s or 5/m; "" for no limit.').default(''),
  rateBy: z
    .string()
    .max(80)
    .describe('What the rate limit applies to: all requests, or each address, header:NAME or cookie:NAME.')
    .default('all'),
  burst: z
    .int()
    .min(0)
    .max(1_000_000)
    .describe('Maximum burst of requests; 0 to use the number in the rate.')
    .default(0),
  cache: z
    .string()
    .max(40)
    .describe('Cache time for responses that specify none, such as 10m; "" for no cache.')
    .default(''),
  https: z
    .enum(['redirect', 'on', 'off'])
    .describe(
      'Once there is a certificate, redirect clients to HTTPS or also serve HTTP; off to request no certificate.'
    )
    .default('redirect'),
  tls: z
    .string()
    .max(253)
    .describe(
      "Use TLS to a service's instances, and verify their certificate against this " +
        'name; "unchecked" for any certificate, "" for no TLS.'
    )
    .default(''),
  // The fields below have no default. The log would add it to every route, also to those stored by 0.1.1.
  protocol: z.enum(['http', 'grpc']).optional().describe('Protocol of the instances; by default http.'),
  allow: z
    .array(z.string().max(64))
    .max(256)
    .optional()
    .describe('Allow only clients from these addresses or networks, such as 10.0.0.0/8; "" for all.'),
  auth: z
    .string()
    .max(63)
    .optional()
    .describe('Basic auth: the name of a secret in htpasswd format, such as nginx.staff; "" for none.'),
  clusters: z
    .array(z.string().max(300))
    .max(8)
    .optional()
    .describe(
      'Other clusters that take requests during an overload or outage, as https://HOST; receive-only to only ' +
        'accept their requests; "" for neither.'
    ),
  hsts: z
    .string()
    .max(80)
    .optional()
    .describe('Tell browsers to use only HTTPS for a time, such as 365d or "365d includeSubDomains"; "" to disable.'),
  requestHeaders: z
    .array(line)
    .max(32)
    .optional()
    .describe('Request header to send to instances, as "NAME: VALUE"; an empty value removes it.'),
  responseHeaders: z
    .array(line)
    .max(32)
    .optional()
    .describe('Response header to send to clients, as "NAME: VALUE"; an empty value removes it.'),
  spread: z
    .boolean()
    .optional()
    .describe('Gradually close websockets on instances that have too many, so that their clients reconnect elsewhere.'),
  slowPaths: z
    .enum(['apart', 'off'])
    .optional()
    .describe(
      'Detect slow paths, and confine them to some instances while they delay other requests; by default apart.'
    ),
  compress: z.boolean().optional().describe('Compress text, such as HTML, CSS, JavaScript and JSON, with gzip.')
}

/** What the file of an application may set on its routes. None of them names a target, a secret or a file. */
export const applicationSettings = z
  .strictObject(withoutDefaults(routeSettings))
  .pick({
    timeoutSeconds: true,
    bodyMiB: true,
    allow: true,
    cache: true,
    rate: true,
    rateBy: true,
    burst: true,
    sticky: true,
    streaming: true,
    protocol: true,
    https: true,
    compress: true
  })
  .partial()
export type ApplicationSettings = z.output<typeof applicationSettings>

/** A list of approved targets, which only admins write. It has their texts, so a changed target is not approved. */
export const targetList = (about: string): z.ZodOptional<z.ZodArray<z.ZodString>> =>
  z.array(line).max(72).optional().describe(about)

export const ROUTE = defineKind('route', {
  host: z.string().min(1).max(253).describe('Host name to match.'),
  path: z.string().max(512).describe('Path to match, including its subpaths.').default('/'),
  ...routeSettings,
  limitsLiftedUntil: z
    .string()
    .max(40)
    .refine(text => text === '' || time.safeParse(text).success, 'expected a time such as 2027-01-05T08:00:00Z')
    .describe('Time until which the rate limit is lifted; empty for none.')
    .default(''),
  limitsLiftedFor: z.string().max(200).describe('Why the rate limit is lifted.').default(''),
  capacity: z
    .number()
    .min(0.01)
    .max(1_000_000)
    .optional()
    .describe('Requests per second that one instance handles without slowing down; used to size a pool.'),
  purges: z.array(purge).max(PURGES_MAX).describe('What was purged from the cache.').default([]),
  groups: z
    .array(group)
    .max(8)
    .optional()
    .describe('Only these instances of the service get requests, each group by its weight.'),
  hold: z
    .boolean()
    .optional()
    .describe("Whether the groups' instances are being replaced, so that requests wait while none is available."),
  overridden: z
    .strictObject({ names: z.array(z.string().max(40)).max(32), values: applicationSettings })
    .optional()
    .describe("Settings that an application's file has overridden, and their previous values."),
  adminRules: z
    .boolean()
    .optional()
    .describe('An admin has set the access rules or the `return` of this path, which may protect a closed target.'),
  adminTargets: targetList(
    'Entries of `to` and `clusters` chosen by an admin, which may point to any address or service.'
  ),
  inheritedTargets: targetList(
    'Entries with a closed address that no admin has confirmed. They still get traffic, but are reported.'
  )
})
export type RouteDefinition = DefinitionOf<typeof ROUTE>

/**
 * Each balancer publishes how many routes it serves, which format of them it reads and which ports TCP
 * routes may have, and the log index of the last certificate change that it has.
 */
export const ROUTES = defineTopic(
  'routes',
  z.object({
    routes: z.object({ served: z.int(), invalid: z.int(), format: z.int().optional() }).optional(),
    ports: z.object({ own: z.array(z.int()), permitted: z.array(z.string()) }).optional(),
    /** Why it does not serve on one of its own ports. */
    outage: z.string().max(200).optional(),
    certificates: z.object({ index: z.number() })
  })
)
