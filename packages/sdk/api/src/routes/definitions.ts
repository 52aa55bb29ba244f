/** Selects fields from the definitions of all routes, so that each public table exposes only its own fields. */
import type { RouteName } from '../paths.ts'
import type { Route } from '../schemas/route.ts'
import { ROUTES } from './index.ts'

type All = typeof ROUTES

/** For each route, those of the given fields that its definition has. */
export type Definitions<Field extends keyof Route> = {
  readonly [Name in RouteName]: Pick<All[Name], Field & keyof All[Name]>
}

export function selectFields<Field extends keyof Route>(fields: readonly Field[]): Definitions<Field> {
  const select = (route: Route): object =>
    Object.fromEntries(fields.filter(field => field in route).map(field => [field, route[field]]))
  return Object.fromEntries(Object.entries(ROUTES).map(([name, route]) => [name, select(route)])) as Definitions<Field>
}
