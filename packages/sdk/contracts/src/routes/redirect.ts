/** The redirects that the file of an application may have among its routes. Pure. */
import * as z from 'zod'
import { type Match, matchText } from './match.ts'
import { routeEntryOf, routeTableOf, servingRoute } from './table.ts'

const URL_FORM = /^https?:\/\/[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?(:\d+)?(\/(?!\.\.?(\/|$))[\w.~@+-]+)*\/?$/i

export const redirectUrl = z
  .string()
  .max(512)
  .refine(
    text => URL_FORM.test(text) && URL.canParse(text),
    'expected an address such as https://example.com or https://example.com/blog, without a query'
  )

/** @param definition - of a route */
export const isRedirect = ({ to }: Readonly<Record<string, unknown>>): boolean => String(to).startsWith('redirect:')

/** The fields of a route that need instances, and so do not go with a redirect. */
export const instanceFieldsIn = (definition: Readonly<Record<string, unknown>>): string[] =>
  ['cache', 'sticky', 'protocol', 'tls', 'spread', 'requestHeaders', 'clusters'].filter(
    name => !['', 'none', 'http', 'false'].includes(String(definition[name] ?? ''))
  )

interface FiledRoute extends Match {
  readonly port: number
  readonly redirect?: string | undefined
}

/** What is wrong with the redirects among the routes of one service. */
export function redirectProblems(routes: readonly FiledRoute[]): string[] {
  const table = routeTableOf(routes.map(({ host, path, redirect = '' }) => routeEntryOf({ host, path, to: redirect })))
  return routes.flatMap(({ redirect, port, ...match }) => {
    if (redirect === undefined || !URL.canParse(redirect)) return []
    if (!routes.some(one => one.redirect === undefined && one.port === port))
      return `${matchText(match)} redirects, so the service needs another route that points to it`
    const { hostname: host, pathname } = new URL(redirect)
    const keepsPath = pathname === '/' && !redirect.endsWith('/')
    const next = servingRoute(table, { host, path: keepsPath ? match.path : pathname.replace(/(?<=.)\/$/, '') })
    return next?.host === host && next.target !== ''
      ? `${matchText(match)} redirects to ${redirect}, which redirects again; use the final address`
      : []
  })
}
