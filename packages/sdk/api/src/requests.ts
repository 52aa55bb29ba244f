/** `@hivemind/api/requests`: the schemas of each route's path parameters, query and body, taken from its definition. */
import type { RouteName } from './paths.ts'
import { type Definitions, selectFields } from './routes/definitions.ts'
import type { RouteRequest } from './schemas/route.ts'

export { usageSample } from './routes/monitoring/metrics.ts'
export { roleMessage } from './routes/workloads/role-nodes.ts'
export type { RouteRequest }

type AllRequests = Definitions<keyof RouteRequest>

/** The schemas of the routes that take any input. */
export type Requests = {
  readonly [Name in RouteName as keyof AllRequests[Name] extends never ? never : Name]: AllRequests[Name]
}

const requests: AllRequests = selectFields(['params', 'query', 'body'])

/** The schemas of a route's request; an empty object if the route takes no input. */
export const requestOf = (name: RouteName): RouteRequest => requests[name] ?? {}
