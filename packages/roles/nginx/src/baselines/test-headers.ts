/** The headers of a test request: those that the instance gets with a request of a client. Pure. */
import { hostHeader } from '../nginx/location.ts'
import type { Route } from '../routes/route.ts'
import { hasCertificate } from '../tls/settings.ts'
import type { Instance } from '../view.ts'

/** By their names in lower case. */
export type Headers = Readonly<Record<string, string>>

/** They say where a message ends, and what happens to its connection. */
const FRAMING = /^(content-length|transfer-encoding|connection|upgrade|expect)$/i

/**
 * The scheme of clients, and the name that they use for a wildcard, are guesses. So there may be a second set, with
 * plain HTTP and the address of the instance, which is what tests that were written for release 0.1.1 expect.
 */
export function testHeaders (route: Route, { id }: Pick<Instance, 'id'>): readonly [Headers, ...Headers[]] {
  const { host, https } = route
  const likely = headersOf(route, host === '*' ? id : host.replace('*', 'www'), https === 'off' ? 'http' : 'https')
  const plain = headersOf(route, host.includes('*') ? id : host, 'http')
  return JSON.stringify(likely) === JSON.stringify(plain) ? [likely] : [likely, plain]
}

/** Later layers replace earlier ones, as in location.ts. Only nginx knows the values of its variables. */
function headersOf (
  { targets: [target], requestHeaders = [], directives }: Route,
  host: string,
  scheme: string
): Headers {
  const set = [
    ...requestHeaders.map(text => [text.slice(0, text.indexOf(':')), text.slice(text.indexOf(':') + 1)]),
    ...directives.filter(([name, , value]) => name === 'proxy_set_header' && value?.includes('$') === false)
      .map(([, ...header]) => header)
  ].map(([name = '', value = '']) => [name.trim().toLowerCase(), asBytes(value.trim())] as const)
  const all = new Map([
    ['host', hasCertificate(target) ? hostHeader(target) : host], ['user-agent', 'hivemind-route-test'],
    ['x-forwarded-host', host], ['x-forwarded-proto', scheme], ...set
  ])
  return Object.fromEntries([...all].filter(([name, value]) => value !== '' && !FRAMING.test(name)))
}

/** Node sends each character as one byte, and nginx sends UTF-8. */
const asBytes = (text: string): string => Buffer.from(text).toString('latin1')
