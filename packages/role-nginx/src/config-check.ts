/** Checks settings beyond their schema on a node that runs the role: nginx with its modules, and the port. */
import { existsSync } from 'node:fs'
import { type ConfigCheck, portProblem } from '@hivemind/role'
import { addressOf, type Config, portOf } from './config.ts'
import { CERTIFICATES, MODULES, NGINX } from './nginx/files.ts'
import { httpsPortOf } from './tls/listener.ts'

/** Debian's packages without which nginx does not start, with a file of each. */
const REQUIRED = {
  nginx: NGINX, 'libnginx-mod-http-lua': `${MODULES}/ngx_http_lua_module.so`, 'lua-cjson': '/usr/share/lua/5.1/cjson'
}
/** The others are for HTTPS, to clients and to servers. */
export const systemPackages = { ...REQUIRED, openssl: 'openssl', 'ca-certificates': CERTIFICATES }

export async function checkConfig (
  config: Config, { self, runsHere, present }: ConfigCheck<Config>
): Promise<string | null> {
  if (config.proxyProtocol && config.trustedProxies.length === 0)
    return '"proxyProtocol" needs "trustedProxies": the addresses of the proxies that may name a client'
  if (config.grpcPort === portOf(config) || config.grpcPort === httpsPortOf(config))
    return '"grpcPort" must differ from "port" and "httpsPort"'
  if (!runsHere) return null
  const missing = Object.values(REQUIRED).find(path => !existsSync(path))
  if (missing !== undefined) return `${missing} is missing`
  const isOurs = present !== null && portOf(present) === portOf(config)
  const { grpcPort } = config
  const address = addressOf(config, self.name)
  return await portProblem(portOf(config), address, isOurs) ??
    (grpcPort === undefined ? null : await portProblem(grpcPort, address, present?.grpcPort === grpcPort))
}
