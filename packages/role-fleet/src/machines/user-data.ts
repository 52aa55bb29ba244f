/**
 * The user data of a new machine: a script that cloud-init runs at its first start. It installs hivemind and joins the
 * cluster, with a token for this machine alone.
 */

import { USER_DATA_SECRET } from '../config.ts'
import type { MachineRow } from '../pool.ts'
import { bootMsOf } from './machine-lifecycle.ts'
import type { FleetContext } from './provisioner.ts'

/** Used unless there is a secret `fleet-user-data`. */
export const DEFAULT_USER_DATA = `#!/bin/sh
set -eu
umask 077
export DEBIAN_FRONTEND=noninteractive
cd "$(mktemp -d)"

retry() {
  for attempt in $(seq 120); do
    "$@" && return
    sleep 5
  done
  echo "hivemind: this step of the first boot has failed: $*" >&2
  return 1
}

# A new machine updates itself, and holds the locks of apt meanwhile. Its package lists may be empty or old.
apt_install() {
  apt-get -o DPkg::Lock::Timeout=60 install --yes "$@" && return
  apt-get update
  return 1
}

download() {
  for url in {{package}}; do
    curl --fail --silent --show-error --location --connect-timeout 10 --output hivemind.deb "$url" &&
      echo '{{sha256}}  hivemind.deb' | sha256sum --check --quiet && return
  done
  return 1
}

command -v curl > /dev/null || retry apt_install curl ca-certificates
retry download
retry apt_install ./hivemind.deb
if command -v ufw > /dev/null; then
  for port in {{ports}}; do retry ufw allow "$port"; done
fi
echo '{{token}}' > token
hivemind join {{peers}} --name '{{name}}' --token-file token --wait 10m
rm token hivemind.deb
`

/** Where the agent of a new machine listens. */
const AGENT_PORT = '7400'

/** As ufw writes ports: `8000:8099/tcp`. */
const ruleOf = (port: string): string => `${port.replace('-', ':')}${port.includes('/') ? '' : '/tcp'}`

/** All that the provider `local` reads. It gets no text that is meant for a new machine. */
const LOCAL_USER_DATA = 'hivemind join {{peers}} --token {{token}}'

/** No value has a character with a meaning in a shell, YAML or JSON, whatever is in the state of the cluster. */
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
 * The user data of a machine. If the role crashes before it has ordered the machine, nothing is left but a token that
 * expires.
 */
export async function userDataOf (
  { name, pool, provider, row: { changedIndex: cause } }: MachineRow, context: FleetContext
): Promise<string> {
  const { cluster, config, membership, view } = context
  const template = provider === 'local' ? LOCAL_USER_DATA : await readTemplate(context)
  const sha256 = config.package?.sha256 ?? view.packageHash
  const urls = config.package?.url === undefined
    ? view.packages.filter(url => url.endsWith(`/${sha256}`))
    : [config.package.url]
  if (urls.length === 0 && /\{\{package\}\}/.test(template))
    throw new Error('new machines do not know where to get hivemind: add its package on a node with the role ' +
      'package-server (hivemind package add FILE), or set "package" in the settings of the role fleet')
  const settings = view.pools.find(({ name }) => name === pool)
  const values = {
    name, cluster: cluster.name, ports: [AGENT_PORT, ...settings?.ports ?? []].map(ruleOf).join(' '),
    ...sha256 === null ? {} : { package: urls.join(' '), sha256 }
  }
  if (!/\{\{(token|peers)\}\}/.test(template)) return fillIn(template, values)
  // After that time, a machine whose node has not joined is deleted.
  const { token, peers } = await membership.createToken({ ttlMs: bootMsOf(settings), tags: { pool }, cause })
  return fillIn(template, { ...values, token, peers: peers.join(' ') })
}

async function readTemplate ({ secret }: Pick<FleetContext, 'secret'>): Promise<string> {
  try {
    return await secret(USER_DATA_SECRET)
  } catch (error) {
    if ((error as { readonly code?: unknown }).code !== 'HIVE_SECRET_UNKNOWN') throw error
    return DEFAULT_USER_DATA
  }
}
