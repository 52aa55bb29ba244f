/** What `user show` tells a customer: where to connect, with which command, and how to recognise the proxy. */
import { lookup } from 'node:dns/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { shellLine } from '@hivemind/role'
import type { Config } from '../config.ts'
import { fingerprintOf } from '../gate/key-lines.ts'
import { isPattern, parseTarget } from '../gate/targets.ts'
import type { Endpoint, RunningProxy } from './endpoints.ts'

export interface ConnectionDetails {
  readonly host: string
  readonly port: number
  readonly login: string
  /** There are several if the proxies behind a name do not share a key. */
  readonly fingerprints: readonly string[]
  /** A line for each key. */
  readonly knownHosts: string
  readonly command: string
}

export interface Instructions {
  /** Null if no proxy is known. */
  readonly connection: ConnectionDetails | null
  readonly notes: readonly string[]
}

/** The name of the proxies in the cluster's DNS, and the addresses that an ordinary resolver has for it. */
export interface ServiceName {
  readonly name: string
  readonly addresses: readonly string[]
}

const LOOKUP_MS = 2_000

/** Customers cannot be expected to resolve a name in `.internal`, even if this node does. */
export async function resolveService(service: string, zone: string | undefined): Promise<ServiceName | null> {
  if (zone === undefined) return null
  const name = `${service}.service.${zone}`
  const found = name.endsWith('.internal')
    ? []
    : await Promise.race([lookup(name, { all: true }).catch(() => []), delay(LOOKUP_MS, [], { ref: false })])
  return { name, addresses: found.map(({ address }) => address) }
}

type Known = RunningProxy & { readonly endpoint: Endpoint & { readonly host: string } }
const isKnown = (proxy: RunningProxy): proxy is Known => proxy.endpoint !== null && proxy.endpoint.host !== null

/** Lower is better, in the order in which DNS prefers nodes. */
const rankOf = ({ isDraining, isHidden, hasRoom, isVoter, name }: RunningProxy): string =>
  [...[isDraining, isHidden, !hasRoom, isVoter].map(Number), name].join()

/** Give the name in DNS if it leads to a proxy, and otherwise the address of the best one. */
export function instructionsFor(
  user: { readonly name: string; readonly targets: readonly string[] },
  { port }: Pick<Config, 'port'>,
  proxies: readonly RunningProxy[],
  service: ServiceName | null
): Instructions {
  const known = proxies.filter(isKnown).sort((one, other) => (rankOf(one) < rankOf(other) ? -1 : 1))
  const [best] = known
  if (best === undefined) return { connection: null, notes: [proxies.length === 0 ? NONE_RUNS : NONE_KNOWN] }
  const isNamed =
    service !== null &&
    known.length === proxies.length &&
    known.some(({ endpoint }) => service.addresses.includes(endpoint.host))
  const host = isNamed ? service.name : best.endpoint.host
  const keys = [...new Set((isNamed ? known : [best]).map(({ endpoint }) => endpoint.hostKey))]
  const login = best.endpoint.account ?? user.name
  const connection = {
    host,
    port,
    login,
    fingerprints: keys.map(key => fingerprintOf(key.split(' ')[1] ?? '')),
    knownHosts: keys.map(key => `${port === 22 ? host : `[${host}]:${port}`} ${key}`).join('\n'),
    command: shellLine(['ssh', '-p', String(port), '-N', ...forwardTo(user.targets), `${login}@${host}`])
  }
  const notes = [
    ...(keys.length > 1 ? [OWN_KEYS] : known.every(({ endpoint }) => endpoint.isKeyShared) ? [] : [NO_SHARED_KEY]),
    STEPS,
    ...(best.isHidden ? [`${best.name} is behind NAT, so only clients in its network reach it.`] : []),
    ...(best.isDraining ? [`${best.name} is drained, and may be switched off.`] : []),
    ...(isNamed || proxies.length === 1
      ? []
      : [
          `This is only ${best.name}, one of ${proxies.length} proxies. ` +
            `${
              service === null
                ? 'The dns role gives them a common name.'
                : `Clients that can resolve ${service.name} should use that name.`
            }`
        ])
  ]
  return { connection, notes }
}

const STEPS =
  'The user adds knownHosts to ~/.ssh/known_hosts, and then runs the command. ' +
  'If the private key is not in a default file such as ~/.ssh/id_ed25519, add -i FILE.'
const NONE_RUNS = 'No proxy is running, so nobody can connect. See: hivemind role show ssh-proxy'
const NONE_KNOWN = 'No proxy has reported its address and host key.'
const OWN_KEYS =
  'The proxies have different host keys, so each new proxy needs another line. Share one host key through the ' +
  'secret ssh-proxy-host-key before you hand out knownHosts.'
const NO_SHARED_KEY =
  'If there will be several proxies, set the secret ssh-proxy-host-key before you hand out ' +
  'knownHosts. Clients refuse a host key that changes later.'

/** The local port differs from the target's, which may need root, or be used by the customer's own server. */
const PORT_OFFSET = 10_000
const SOCKS = ['-D', '1080']

/** Forward a port to the first single target, or else offer SOCKS. */
function forwardTo(targets: readonly string[]): readonly string[] {
  const target = targets.find(text => !text.endsWith(':*') && !isPattern(parseTarget(text)))
  if (target === undefined) return SOCKS
  const port = Number(parseTarget(target).port)
  return ['-L', `${port > 2 * PORT_OFFSET ? port - PORT_OFFSET : port + PORT_OFFSET}:${target}`]
}
