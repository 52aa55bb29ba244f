/** What the commands share: their types, and finding a route by its name, or by its host and path. */
import { matchText, parseMatch, ROUTE } from '@hivemind/contracts'
import { type Ask, type Context, notFound, type ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import type { Config } from '../config.ts'
import { routeNameOf } from '../routes/match.ts'
import type { View } from '../view.ts'

export type RouteAsks = Readonly<Record<string, Ask<Config, View>>>

export const routeOption = z.string().min(1).max(1_024).describe('Name of the route, or its host and path.')

/**
 * Run a parser on the user's input. Its SyntaxError would be reported as a bug of the role, so it becomes a plain
 * Error.
 */
export function readInput<Value>(read: () => Value): Value {
  try {
    return read()
  } catch (error) {
    throw new Error((error as Error).message)
  }
}

/** @throws when there is no such route */
export async function findRow(
  text: string,
  { resources, view }: Pick<Context<unknown, View>, 'resources' | 'view'>
): Promise<ResourceRow> {
  const found = await resources.find(ROUTE.name, nameIn(text, view))
  if (found === null) throw notFound(`there is no route "${text.slice(0, 80)}"; hivemind route list shows all`)
  return found
}

/** The name of a route that was given by its name, or by host and path. */
function nameIn(text: string, { routes, invalid }: View): string {
  if ([...routes, ...invalid].some(({ name }) => name === text)) return text
  try {
    const match = matchText(parseMatch(text))
    return routes.find(route => matchText(route) === match)?.name ?? routeNameOf(parseMatch(text))
  } catch {
    return text
  }
}
