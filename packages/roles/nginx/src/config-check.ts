/** Checks settings beyond their schema on a node that runs the role: nginx with its modules, and the ports. */
import { existsSync } from 'node:fs'
import { hostBitsFlaw } from '@hivemind/contracts'
import type { ConfigCheck, RolePort } from '@hivemind/role'
import { addressOf, type Config, httpsPortOf, portOf } from './config.ts'
import { CERTIFICATES, MODULES, NGINX } from './files.ts'
import { hostsOf, isWildcard, Ports } from './listeners/ports.ts'
import { type ListeningSocket, listeningSockets } from './listeners/sockets.ts'

/** Debian's packages without which nginx does not start, with a file of each. */
const REQUIRED = {
  nginx: NGINX,
  'libnginx-mod-http-lua': `${MODULES}/ngx_http_lua_module.so`,
  'lua-cjson': '/usr/share/lua/5.1/cjson'
}
/** The further packages are needed for HTTPS, both to clients and to servers. */
export const systemPackages = { ...REQUIRED, openssl: 'openssl', 'ca-certificates': CERTIFICATES }

/** The ports of the role. That for HTTPS is needed only with a certificate, and that for gRPC only with a route. */
export const rolePorts = (config: Config): readonly RolePort[] => [
  { port: portOf(config), onDemand: config.address !== undefined },
  { port: httpsPortOf(config), onDemand: true },
  ...(config.grpcPort === undefined ? [] : [{ port: config.grpcPort, onDemand: true }])
]

export async function checkConfig(
  config: Config,
  { self, runsHere, present, stored }: ConfigCheck<Config>
): Promise<string | null> {
  const flaw = stored === undefined ? null : hostBitsFlaw(config.trustedProxies, stored?.trustedProxies)
  if (flaw !== null) return flaw
  if (config.proxyProtocol && config.trustedProxies.length === 0)
    return (
      '"proxyProtocol" needs "trustedProxies": the addresses of the proxies that are trusted to report the ' +
      "client's address"
    )
  if (config.grpcPort === portOf(config) || config.grpcPort === httpsPortOf(config))
    return '"grpcPort" must differ from "port" and "httpsPort"'
  if (!runsHere) return null
  const missing = Object.values(REQUIRED).find(path => !existsSync(path))
  if (missing !== undefined) return `${missing} is missing`
  const ports = new Ports(addressOf(config, self.name), false, 'tcp', socketsOf(present, self.name))
  for (const port of [...portsOf(config), ...movedHttpsPort(config, present)]) {
    const opened = await ports.open(port)
    // An address that the node lacks may be a floating one, which only the running role knows.
    if ('reason' in opened && !opened.isAbsent) return opened.reason
  }
  return null
}

const portsOf = (config: Config): readonly number[] => [portOf(config), config.grpcPort ?? []].flat()

/** HTTP must start even if the port for HTTPS is taken, so that port is checked only when somebody changes it. */
const movedHttpsPort = ({ httpsPort }: Config, present: Config | null): readonly number[] =>
  httpsPort === undefined || present === null || httpsPort === httpsPortOf(present) ? [] : [httpsPort]

/**
 * The listening sockets of this node. New settings are checked outside the role's directory, where its nginx cannot be
 * identified. So a socket counts as ours if the present settings listen there.
 */
function socketsOf(present: Config | null, node: string): readonly ListeningSocket[] {
  const isPresent = ({ host, port }: ListeningSocket): boolean =>
    present !== null &&
    portsOf(present).includes(port) &&
    (isWildcard(host) || hostsOf(addressOf(present, node)).includes(host))
  return listeningSockets().map(socket => ({ ...socket, isOurs: socket.isOurs || isPresent(socket) }))
}
