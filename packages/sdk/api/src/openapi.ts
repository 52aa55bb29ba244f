/** Makes the OpenAPI document for clients in other languages. Source: OpenAPI 3.1.1; JSON Schema 2020-12. */
import './host/node-features.ts'
import * as z from 'zod'
import { type ApiErrorCode, apiErrors } from './errors.ts'
import { PATHS, type RouteName } from './paths.ts'
import { ROUTES } from './routes/index.ts'
import { problem } from './schemas/envelope.ts'
import type { Route } from './schemas/route.ts'

type Json = { [key: string]: unknown }

/** Error codes that any route except a probe can return. */
const ANYWHERE: readonly ApiErrorCode[] = [
  'HIVE_API_BAD_REQUEST',
  'HIVE_API_UNAUTHENTICATED',
  'HIVE_API_FORBIDDEN',
  'HIVE_AGENT_STOPPING',
  'HIVE_BUSY',
  'HIVE_API_INTERNAL'
]
const REFERENCE = '#/components/schemas/'

/** Build the document. Schemas with an ID become components; others are inlined. */
export function openapi(version: string): Json {
  const steps = openapiSteps(version)
  for (;;) {
    const { done, value } = steps.next()
    if (done === true) return value
  }
}

/** The same with a step for each route, since all together would hold up an agent. */
export function* openapiSteps(version: string): Generator<void, Json, void> {
  const schemas = new Schemas()
  const paths: { [path: string]: Json } = {}
  for (const name of Object.keys(ROUTES) as RouteName[]) {
    const { method, path } = ROUTES[name]
    paths[path] = { ...paths[path], [method.toLowerCase()]: operation(name, ROUTES[name], schemas) }
    yield
  }
  schemas.add(problem, 'output')
  return {
    openapi: '3.1.1',
    info: {
      title: 'hivemind agent',
      version,
      description: 'API of the hivemind agent, for programs on the same node.',
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' }
    },
    servers: [
      {
        url: 'http://agent',
        description: 'The Unix socket agent.sock in the data directory. The host name is ignored.'
      }
    ],
    security: [{}, { bearer: [] }],
    paths,
    components: {
      schemas: schemas.components,
      securitySchemes: { bearer: { type: 'http', scheme: 'bearer', description: 'Required over TCP only.' } }
    }
  }
}

function operation(name: RouteName, route: Route, schemas: Schemas): Json {
  const { access } = PATHS[name]
  const { params, query, body } = route
  const parameters = [
    ...parametersOf(params, 'path', schemas),
    ...parametersOf(query, 'query', schemas),
    ...(name === 'log-follow'
      ? [{ name: 'Last-Event-ID', in: 'header', required: false, schema: { type: 'string', pattern: '^[0-9]+$' } }]
      : [])
  ]
  return {
    operationId: name,
    summary: route.about,
    tags: [route.path.split('/')[2] ?? 'probes'],
    'x-hivemind-access': access,
    ...(access === 'probe' ? { security: [{}] } : {}),
    ...(parameters.length > 0 ? { parameters } : {}),
    ...(body
      ? {
          requestBody: {
            required: true,
            content: { 'application/json': { schema: schemas.add(body, 'input') } }
          }
        }
      : {}),
    responses: { 200: success(route, schemas), ...failures(name, route, schemas) }
  }
}

function success(route: Route, schemas: Schemas): Json {
  const content: Json = {}
  if (route.stream?.when !== 'always') {
    content[route.media ?? 'application/json'] = { schema: schemas.add(route.response, 'output') }
  }
  // The schema of one event or line. OpenAPI 3.1 cannot describe a sequence of them.
  if (route.stream !== undefined) content[route.stream.media] = { schema: schemas.add(route.stream.row, 'output') }
  return { description: route.about, content }
}

function failures(name: RouteName, route: Route, schemas: Schemas): Json {
  const probe = name === 'livez' || name === 'readyz' || name === 'healthz'
  const byStatus = Map.groupBy(new Set([...ANYWHERE, ...route.errors]), code => apiErrors[code].status)
  const responses: Json = {}
  for (const [status, codes] of [...byStatus].sort(([a], [b]) => a - b)) {
    const content: Json = { 'application/problem+json': { schema: { $ref: `${REFERENCE}Problem` } } }
    if (probe && status === 503) content['application/json'] = { schema: schemas.add(route.response, 'output') }
    responses[status] = { description: codes.map(code => `${code}: ${apiErrors[code].about}`).join(' '), content }
  }
  responses['default'] = {
    description: 'An error of the cluster; docs/errors.md lists all codes.',
    content: { 'application/problem+json': { schema: { $ref: `${REFERENCE}Problem` } } }
  }
  return responses
}

function parametersOf(schema: z.ZodType | undefined, where: 'path' | 'query', schemas: Schemas): Json[] {
  if (schema === undefined) return []
  const { properties = {}, required = [] } = schemas.add(schema, 'input') as {
    properties?: { [name: string]: Json }
    required?: string[]
  }
  return Object.entries(properties).map(([name, { description, ...rest }]) => ({
    name,
    in: where,
    required: required.includes(name),
    ...(description === undefined ? {} : { description }),
    schema: rest
  }))
}

/** Collects components while operations are converted. */
class Schemas {
  readonly components: Json = {}

  /** Convert a zod schema. Named parts become components. */
  add(schema: z.ZodType, io: 'input' | 'output'): Json {
    const {
      $schema: _,
      $defs = {},
      id,
      ...written
    } = z.toJSONSchema(schema, { io, unrepresentable: 'any' }) as Json & { $defs?: Json; id?: string }
    for (const [name, part] of Object.entries($defs)) this.components[name] = this.#relocate(withoutId(part as Json))
    if (id === undefined) return this.#relocate(written)
    this.components[id] = this.#relocate(written)
    return { $ref: REFERENCE + id }
  }

  /** Change references to point to the components. */
  #relocate(part: Json): Json {
    return JSON.parse(JSON.stringify(part).replaceAll('"#/$defs/', `"${REFERENCE}`)) as Json
  }
}

function withoutId({ id: _, ...rest }: Json): Json {
  return rest
}
