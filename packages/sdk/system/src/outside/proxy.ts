/**
 * Decides whether a call goes through the HTTP proxy in `HIVEMIND_PROXY`. `HTTPS_PROXY` alone turns nothing on, because
 * many machines have it for other programs.
 *
 * Node's own reading of `NO_PROXY` knows no networks, no subdomains of a plain name, and no loopback. We read it like
 * Go, so that one list serves us, restic and credential helpers: https://pkg.go.dev/golang.org/x/net/http/httpproxy
 */
import { containsRange, ipFamily, parseRange } from '@hivemind/base'

type Environment = Readonly<Record<string, string | undefined>>

/** At a proxy, loopback and link-local addresses would mean another machine. */
const ALWAYS_DIRECT = ['localhost', '127.0.0.0/8', '::1', '169.254.0.0/16', 'fe80::/10']

/**
 * @returns the URL of the proxy; undefined for a direct connection
 * @throws if the proxy is needed and its URL is invalid
 */
export function proxyFor(target: URL, env: Environment = process.env): string | undefined {
  const proxy = env['HIVEMIND_PROXY']
  return !proxy || directHosts(env).some(entry => covers(entry, target)) ? undefined : parseProxy(proxy)
}

/** The same settings for a program that calls the outside, under the names that it knows. */
export function proxyVariables(env: Environment = process.env): Environment {
  if (!env['HIVEMIND_PROXY']) return {}
  const proxy = parseProxy(env['HIVEMIND_PROXY'])
  return { HTTPS_PROXY: proxy, HTTP_PROXY: proxy, NO_PROXY: directHosts(env).join() }
}

/** Name the proxy, once and without its password, in the failure of a call. Either end may have caused it. */
export function namingProxy(proxy: string | undefined, failure: string): string {
  const way = proxy === undefined ? '' : `through the proxy ${new URL(proxy).host}: `
  return failure.startsWith(way) ? failure : way + failure
}

/** The URL may contain a password, so the error does not quote it. */
function parseProxy(text: string): string {
  const url = URL.parse(text.includes('://') ? text : `http://${text}`)
  // An unescaped `/`, `?` or `#` moves a password behind the host, where the errors of Node would show it.
  const isHttp = url?.protocol === 'http:' || url?.protocol === 'https:'
  if (isHttp && url.pathname + url.search + url.hash === '/' && isDecodable(url.href)) return url.href
  throw new Error(
    'the URL of the proxy is invalid; expected one like HIVEMIND_PROXY=http://USER:PASSWORD@HOST:PORT, ' +
      'with % # / ? in the user and the password percent-encoded as %25 %23 %2F %3F'
  )
}

function isDecodable(text: string): boolean {
  try {
    decodeURIComponent(text)
    return true
  } catch {
    return false
  }
}

const directHosts = (env: Environment): readonly string[] => [
  ...ALWAYS_DIRECT,
  ...((env['NO_PROXY'] || env['no_proxy'])?.toLowerCase().match(/[^\s,]+/g) ?? [])
]

const withoutBrackets = (host: string): string => host.replace(/^\[|\]$/g, '')

function covers(entry: string, target: URL): boolean {
  if (entry === '*') return true
  const [, pattern = entry, port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? []
  if (port !== undefined && port !== (target.port || (target.protocol === 'http:' ? '80' : '443'))) return false
  const host = withoutBrackets(target.hostname).toLowerCase()
  if (ipFamily(host) !== 0) return containsRange(parseRange(withoutBrackets(pattern)), parseRange(host))
  return host === pattern || host.endsWith(pattern.replace(/^(\*?\.)?/, '.'))
}
