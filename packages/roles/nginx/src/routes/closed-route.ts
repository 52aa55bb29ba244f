/** What stands in for a route that is left out, so that a more general route does not serve what it protects. Pure. */
import { isStream, ROUTE } from '@hivemind/contracts'
import { type Route, readRoute } from './route.ts'

const TEXT = 'This address is not available at the moment.'

type Definition = Readonly<Record<string, unknown>>

/** A field that this release does not know may restrict it as well. */
const isProtected = (definition: Definition): boolean =>
  Object.keys(definition).some(name => name === 'auth' || name === 'allow' || !(name in ROUTE.schema.shape)) ||
  /\bdeny\b/.test(String(definition['directives']))

/** @returns a route that answers 503; none if the other is open to all, or its match cannot be read */
export function closedRoute (id: string, name: string, definition: Definition): readonly Route[] {
  if (!isProtected(definition)) return []
  const [host, path] = [String(definition['host']), String(definition['path'] ?? '/')]
  const route = readRoute({ id, name, definition: { host, path, to: ['service:none'], maintenance: TEXT } })
  return typeof route === 'string' || isStream(route) ? [] : [route]
}

/** The same for a route that nginx refuses. */
export const closedInstead = ({ id, name, targets: _targets, ...definition }: Route): readonly Route[] =>
  closedRoute(id, name, definition)
