/**
 * Refuses a route that would lack the password or allow list which the service's labels configure in Traefik or
 * caddy-docker-proxy. The balancers ignore labels, so such a site would be open.
 */
import type { Value } from './value.ts'

const PROXY_LABEL = /^(traefik\.|caddy(_\d+)?\.)/
/** A router names middlewares that may be defined elsewhere, so their names are the only evidence. */
const MIDDLEWARE_LIST = /\.routers\.[^.]+\.middlewares$/

interface Rule {
  readonly what: string
  /** In the name of a label, and in a list of middlewares. */
  readonly inLabel: RegExp
  readonly inList: RegExp
  /** Any of these keys shows that the author has decided who gets in. */
  readonly keys: readonly string[]
  readonly remedy: string
}

const RULES: readonly Rule[] = [
  {
    what: 'a login',
    inLabel: /[._](basic|digest|forward)_?auth\b/,
    inList: /auth|\bsso\b/,
    keys: ['auth'],
    remedy: 'set "auth: SECRET" beside the route, or "auth: false" to serve it without a password'
  },
  {
    what: 'an allow list',
    inLabel: /\.ip(allow|white)list\b/,
    inList: /(allow|white)-?list/,
    keys: ['allow', 'public'],
    remedy: 'set "allow" or "public: false" beside the route, or "public: true" to serve it to everybody'
  }
]

export function checkProxyLabels(service: Value, routes: readonly Value[]): void {
  const own = service.get('x-hivemind')
  if (routes.length === 0) return
  const labels = [service, service.get('deploy')]
    .flatMap(one => one.peekAssignments('labels'))
    .map(([name, text]) => [name, name.toLowerCase(), text.toLowerCase()] as const)
    .filter(([, name]) => PROXY_LABEL.test(name))
  const places = [own, ...routes.filter(({ kind }) => kind === 'mapping')]
  for (const { what, inLabel, inList, keys, remedy } of RULES) {
    const [label] =
      labels.find(([, name, text]) => inLabel.test(name) || (MIDDLEWARE_LIST.test(name) && inList.test(text))) ?? []
    if (label === undefined || places.some(place => keys.some(key => place.get(key).isGiven))) continue
    own
      .get('route')
      .reject(`the label ${label.slice(0, 120)} configures ${what}, but hivemind ignores labels; ${remedy}`)
  }
}
