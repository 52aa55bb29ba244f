/**
 * Parses the targets of a route, which say where its requests go, such as `service:api` or `https://example.com`. It
 * also names the pool of instances behind them. Pure.
 */
import { createHash } from 'node:crypto'
import { ipFamily, NAMES } from '@hivemind/role'

/** What follows the path of the route is appended to `base`; null to send the whole path as it is. */
interface Proxied {
  readonly base: string | null
}

/** Instances of a service of the cluster. */
export interface ServiceTarget extends Proxied {
  readonly type: 'service'
  readonly service: string
  /** Whether it means the instances for UDP, and not those for TCP. */
  readonly udp?: true
}
/** A server outside the cluster. */
export interface ServerTarget extends Proxied {
  readonly type: 'server'
  readonly secure: boolean
  /** A name, or an IP address without brackets. */
  readonly host: string
  readonly port: number
  /** Whether it is for a TCP route. */
  readonly tcp?: true
  /** Whether the target is exempt from the target rule (`target-rule.ts`), and so may lead to a closed address. */
  readonly isExempt?: boolean
}
/** Objects of an S3-compatible store, which everybody may read. */
export interface BucketTarget extends Omit<ServerTarget, 'type' | 'base'> {
  readonly type: 'bucket'
  readonly base: string
}
/** A unix socket on each node. */
export interface SocketTarget extends Proxied {
  readonly type: 'socket'
  readonly path: string
}
/** A directory on each node. */
export interface FilesTarget {
  readonly type: 'files'
  readonly directory: string
}
/** Another address that clients are sent to. */
export interface RedirectTarget extends Proxied {
  readonly type: 'redirect'
  readonly status: 307 | 308
  readonly origin: string
}
export type ProxiedTarget = ServiceTarget | ServerTarget | BucketTarget | SocketTarget
export type Target = ProxiedTarget | FilesTarget | RedirectTarget

const TARGET_FORMS =
  'service:NAME, http://HOST:PORT, https://HOST, tcp://HOST:PORT, unix:/SOCKET, ' +
  'bucket:https://HOST/PREFIX, files:/DIRECTORY, redirect:URL or temporary-redirect:URL'

/** Paths are written into `nginx.conf`, so they may have only characters without a meaning there. */
const BASE = /^(\/[A-Za-z0-9._~@+-]+)*\/?$/
const DIRECTORY = /^(\/[A-Za-z0-9._~@+ -]+)+\/?$/
/** The kernel takes paths of 107 bytes. */
const SOCKET = /^(?=.{0,107}$)(\/[A-Za-z0-9._~@+-]+)+$/
const hasDots = (path: string): boolean => path.split('/').some(segment => segment === '.' || segment === '..')

/** @throws {SyntaxError} with what is expected */
export function parseTarget(text: string): Target {
  const target = readTarget(text)
  if (target !== null) return target
  throw new SyntaxError(`"${text.slice(0, 80)}" is no target; expected ${TARGET_FORMS}`)
}

interface Exemptions {
  readonly adminTargets?: readonly string[] | undefined
  readonly inheritedTargets?: readonly string[] | undefined
}

/** Parse a target of a route or shadow, and mark it if it is exempt from the target rule. @throws {SyntaxError} */
export function parseTargetOf(text: string, { adminTargets = [], inheritedTargets = [] }: Exemptions): Target {
  const target = parseTarget(text)
  const isExempt = 'host' in target && [...adminTargets, ...inheritedTargets].includes(text)
  return isExempt ? { ...target, isExempt } : target
}

function readTarget(text: string): Target | null {
  const [, scheme = '', rest = ''] = /^([a-z-]+):(.*)$/s.exec(text) ?? []
  if (scheme === 'service') {
    const [, service = '', base = ''] = /^([^/]*)(\/.*)?$/s.exec(rest) ?? []
    return NAMES.label.pattern.test(service) && isBase(base) ? { type: 'service', service, base: base || null } : null
  }
  if (scheme === 'files')
    return DIRECTORY.test(rest) && !hasDots(rest) ? { type: 'files', directory: rest.replace(/\/$/, '') } : null
  if (scheme === 'bucket') {
    const server = readServer(rest)
    return server === null ? null : { ...server, type: 'bucket', base: server.base ?? '/' }
  }
  if (scheme === 'tcp') return readTcpServer(rest)
  if (scheme === 'unix') return readSocket(rest)
  if (scheme === 'redirect' || scheme === 'temporary-redirect') {
    const server = readServer(rest)
    const status = scheme === 'redirect' ? 308 : 307
    return server === null ? null : { type: 'redirect', status, origin: new URL(rest).origin, base: server.base }
  }
  return readServer(text)
}

/** As nginx has it, a base follows a colon: `unix:/run/shop.sock:/api`. */
function readSocket(text: string): SocketTarget | null {
  const [, path = '', base = ''] = /^([^:]*)(?::(\/.*))?$/s.exec(text) ?? []
  return SOCKET.test(path) && !hasDots(path) && isBase(base) ? { type: 'socket', path, base: base || null } : null
}

function readTcpServer(text: string): ServerTarget | null {
  const server = /^\/\/[^/]+:[1-9]\d*$/.test(text) ? readServer(`http:${text}`) : null
  return server === null ? null : { ...server, tcp: true }
}

const isBase = (path: string): boolean => BASE.test(path) && !hasDots(path)

function readServer(text: string): ServerTarget | null {
  const [, scheme, , path = ''] = /^(https?):\/\/([^/?#@\\]+)(\/.*)?$/s.exec(text) ?? []
  if (scheme === undefined || !isBase(path) || !URL.canParse(text)) return null
  const { hostname, port } = new URL(text)
  const host = hostname.replace(/^\[(.*)\]$/, '$1')
  if (ipFamily(host) === 0 && !/^[a-z0-9_]([a-z0-9_.-]{0,251}[a-z0-9_])?$/.test(host)) return null
  const secure = scheme === 'https'
  return { type: 'server', secure, host, port: Number(port || (secure ? 443 : 80)), base: path || null }
}

/** A name or an address as in a URL: an IPv6 address in brackets. */
export const hostText = (host: string): string => (ipFamily(host) === 6 ? `[${host}]` : host)

/** Address of a server as text, which is unique among servers. */
export const serverId = ({ host, port }: Pick<ServerTarget, 'host' | 'port'>): string => `${hostText(host)}:${port}`

export const isProxied = (target: Target): target is ProxiedTarget =>
  target.type !== 'files' && target.type !== 'redirect'

/** How the names of pools of servers begin. */
export const SERVERS_PREFIX = 'servers:'

/** The name of the pool that holds the instances of these targets in the shared memory of nginx. */
export function poolNameOf(targets: readonly ProxiedTarget[]): string {
  const [first] = targets
  if (first?.type === 'service') return `service:${first.service}${first.udp ? '/udp' : ''}`
  if (first?.type === 'socket') return `unix:${first.path}`
  // An exempt server gets a pool of its own, so that an operator's route to the same name gets no closed addresses.
  const ids = targets.map(target => ('host' in target ? `${serverId(target)}${target.isExempt ? '!' : ''}` : '')).sort()
  return `${SERVERS_PREFIX}${createHash('sha256').update(ids.join()).digest('hex').slice(0, 16)}`
}

/** Why targets cannot be used together; null when they can. */
export function targetsProblem(targets: readonly Target[]): string | null {
  const [first, ...others] = targets
  if (first === undefined) return `expected a target: ${TARGET_FORMS}`
  if (others.length === 0) return null
  const isPlain = (target: Target): boolean => target.type === 'server' && !target.secure && target.base === null
  return targets.every(isPlain) ? null : 'several targets must all be of the form http://HOST:PORT, or tcp://HOST:PORT'
}

/** Buckets and servers with a certificate get their own name as the host of the request. */
export const hostHeader = ({ host, port, secure }: ServerTarget | BucketTarget): string =>
  `${hostText(host)}${port === (secure ? 443 : 80) ? '' : `:${port}`}`
