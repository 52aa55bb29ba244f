/**
 * The user data of a new machine: a script that cloud-init runs at its first start. It installs hivemind and joins the
 * cluster, with a token for this machine alone.
 */

import { parseHostPort } from '@hivemind/role'
import { USER_DATA_SECRET } from '../config.ts'
import { bootMsOf, type MachineRow, type PoolRow } from '../pool.ts'
import type { FleetContext } from '../view.ts'
import { BOOT_SCRIPT } from './boot-script.ts'
import { portText } from './port-checks.ts'

/** Where the agent of a new machine listens. */
const AGENT_PORT = '7400'

/** As ufw writes ports: `8000:8099/tcp`. */
const ruleOf = (port: string): string => `${port.replace('-', ':')}${port.includes('/') ? '' : '/tcp'}`

/** Debian Policy 5.6.1. With a dash at its end, apt would remove the package. */
const PACKAGE_NAME = /^[a-z0-9][a-z0-9+.-]*[a-z0-9+]$/
/** RFC 1918, as the script tests it. */
const PRIVATE = /^(10\.\d+|172\.(1[6-9]|2\d|3[01])|192\.168)\.\d+\.\d+$/
/** A machine tries the URLs for its boot report one after the other, and waits for each, so it gets only a few. */
const REPORT_URLS_MAX = 3

/** The provider `local` reads only this line, so it never gets the script for a real machine. */
const LOCAL_USER_DATA = 'hivemind join {{peers}} --token {{token}}'

/**
 * Values come from the state of the cluster, so they must have no character with a meaning in a shell, YAML or JSON.
 */
const SAFE = /^[A-Za-z0-9 ._:[\]/@%+-]*$/

/** Replace `{{name}}` where there is a value. Other braces belong to cloud-init. @throws when a value is not safe */
export const fillIn = (template: string, values: Readonly<Record<string, string>>): string =>
  template.replaceAll(/\{\{([a-z0-9]+)\}\}/g, (whole, name: string) => {
    const value = Object.hasOwn(values, name) ? values[name] : undefined
    if (value === undefined) return whole
    if (SAFE.test(value)) return value
    throw new Error(`the user data cannot contain the ${name} ${JSON.stringify(value)}`)
  })

/**
 * The user data of a machine, and the ID of its join token. If the role crashes before it has ordered the machine,
 * nothing is left but a token that expires.
 *
 * @param bootKey - with which it reports on its first boot
 */
export async function userDataOf(
  { name, pool, provider, row: { changedIndex: cause } }: MachineRow,
  context: FleetContext,
  bootKey: string
): Promise<{ readonly userData: string; readonly joinToken?: string | undefined }> {
  const { cluster, config, membership, view } = context
  const template = provider === 'local' ? LOCAL_USER_DATA : await readTemplate(context)
  const sha256 = config.package?.sha256 ?? view.packageHash
  const urls =
    config.package?.url === undefined ? view.packages.filter(url => url.endsWith(`/${sha256}`)) : [config.package.url]
  if (urls.length === 0 && /\{\{package\}\}/.test(template))
    throw new Error(
      'new machines do not know where to get hivemind: add its package on a node with the package-server role ' +
        '(hivemind package add FILE), or set "package" in the fleet role\'s settings'
    )
  const settings = view.pools.find(({ name }) => name === pool)
  const booturls = [...new Set(view.packages.map(url => new URL(`/boot/${name}`, url).href))].slice(0, REPORT_URLS_MAX)
  const values = {
    name,
    cluster: cluster.name,
    bootkey: bootKey,
    booturls: booturls.join(' '),
    ...(/\{\{(ports|rolepackages)\}\}/.test(template) ? await needsOf(pool, settings, context) : {}),
    ...(sha256 === null ? {} : { package: urls.join(' '), sha256 })
  }
  if (!/\{\{(token|peers|privatepeer)\}\}/.test(template)) return { userData: fillIn(template, values) }
  // The token expires with the boot time, after which a machine that has not joined is deleted anyway.
  const { id, token, peers } = await membership.createToken({ ttlMs: bootMsOf(settings), tags: { pool }, cause })
  const privatepeer = settings?.network
    ? peers.map(peer => parseHostPort(peer).host).find(host => PRIVATE.test(host))
    : ''
  const userData = fillIn(template, { ...values, token, peers: peers.join(' '), privatepeer: privatepeer ?? '' })
  return { userData, joinToken: id }
}

/** The values of the placeholders for the ports and Debian packages that the roles of a new machine need. */
async function needsOf(
  pool: string,
  settings: PoolRow | undefined,
  { membership, log }: FleetContext
): Promise<Readonly<Record<'ports' | 'rolepackages', string>>> {
  const { packages, ports, problems } = await membership.needsOf({ pool })
  const invalid = packages.filter(name => !PACKAGE_NAME.test(name)).map(name => `"${name}" is not a valid package name`)
  for (const problem of [...problems, ...invalid])
    log('warn', `machines of pool ${pool} may be missing packages or ports: ${problem}`)
  const rules = [AGENT_PORT, ...ports.map(portText), ...(settings?.ports ?? [])].map(ruleOf)
  return {
    ports: [...new Set(rules)].join(' '),
    rolepackages: packages.filter(name => PACKAGE_NAME.test(name)).join(' ')
  }
}

async function readTemplate({ secret }: Pick<FleetContext, 'secret'>): Promise<string> {
  try {
    return await secret(USER_DATA_SECRET)
  } catch (error) {
    if ((error as { readonly code?: unknown }).code !== 'HIVE_SECRET_UNKNOWN') throw error
    return BOOT_SCRIPT
  }
}
