/** `@hivemind/api/contract`: the purpose, the response and the errors of each route, taken from its definition. */
import { type Definitions, selectFields } from './routes/definitions.ts'
import type { RouteContract } from './schemas/route.ts'

export { problem } from './schemas/envelope.ts'
export type { RouteContract }

export type Contract = Definitions<keyof RouteContract>

export const contract: Contract = selectFields(['about', 'response', 'media', 'stream', 'errors'])
