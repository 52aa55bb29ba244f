/**
 * What the cluster of a mixed run serves: a shop with a worker and a database, and a team's role. All is made of
 * busybox, so that several runs fit on a small machine. The database syncs each write before it acknowledges it.
 */
import { readFileSync } from 'node:fs'
import { dockerArchive } from '../../../packages/roles/hypervisor/test/support/tar-archive.ts'

export const [APP, ROUTE, VOLUME, ROLE, USER] = ['shop', 'shop.test', 'shop_data', 'ticker', 'ada']
export const [DNS_NODE, SSH_NODE] = ['b', 'c']

const FETCH = 'busybox timeout 3 wget -q -O -'
const HEADER = 'Content-Type: text/plain\\r\\n\\r\\n'

const FILES = {
  'serve': `trap exit TERM
case $1 in
  broken) exit 1 ;;
  worker) while :; do ${FETCH} http://db:8000/cgi-bin/orders && ${FETCH} $REPORT; sleep 2; done > /dev/null & ;;
  db) touch /data/orders; export SERVER=$(head -c 8 /proc/sys/kernel/random/uuid); httpd -f -p 8000 -h /db & ;;
  web) httpd -f -p 8000 -h /web & ;;
esac
wait $!`,
  // The padding makes each answer need packets of the full size.
  'db/cgi-bin/orders': `set -e
case $QUERY_STRING in
  all) orders=$(cat /data/orders) ;;
  ?*) echo $QUERY_STRING >> /data/orders; dd if=/dev/null of=/data/orders conv=notrunc,fsync 2> /dev/null ;;
esac
printf '${HEADER}%4000s\\n%s\\nserver %s' '' "$orders" $SERVER`,
  'web/cgi-bin/index.cgi': `printf '${HEADER}%s' $VERSION`,
  'web/cgi-bin/orders': `answer=$(${FETCH} "http://db:8000/cgi-bin/orders?$QUERY_STRING" 2>&1) ||
  printf 'HTTP/1.1 500 Failed\\r\\n'
printf '${HEADER}%s' "$answer"`
}

export const imageArchive = (): Buffer => dockerArchive({}, [[
  { type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') },
  { type: 'link', name: 'bin/sh', text: 'busybox' },
  ...Object.entries(FILES).map(([name, text]) => ({ type: 'file', name, text: `#!/bin/sh\n${text}\n` } as const))
]])

export const commandOf = (service: string): string => `/bin/sh /serve ${service}`

/**
 * @param variant - `broken` crashes. `renamed` has other keys for the worker and the volume, and keeps the volume by
 *   its name, which `misnamed` forgets. `migration` has a job that fails.
 * @param outside - the address to which the worker reports
 */
export function composeFile (variant: string, version: string, outside: string): string {
  const service = (name: string): object =>
    ({ image: APP, command: commandOf(name), mem_limit: '32M', storage_opt: { size: '16M' }, stop_grace_period: '2s' })
  const isRenamed = variant === 'renamed'
  const volume = isRenamed || variant === 'misnamed' ? variant : 'data'
  const hasJob = variant === 'migration'
  const needs = { db: { condition: 'service_started' }, migrate: { condition: 'service_completed_successfully' } }
  return JSON.stringify({
    name: APP,
    services: {
      db: { ...service('db'), volumes: [`${volume}:/data`] },
      ...hasJob && { migrate: { ...service('broken'), environment: { VERSION: version }, depends_on: ['db'] } },
      web: {
        ...service(variant === 'broken' ? variant : 'web'), environment: { VERSION: version },
        depends_on: hasJob ? needs : ['db'], deploy: { replicas: 2 }, 'x-hivemind': { route: ROUTE, port: 8_000 }
      },
      [isRenamed ? 'worker2' : 'worker']:
        { ...service('worker'), environment: { REPORT: `http://${outside}/worker` }, depends_on: ['db'] }
    },
    volumes: {
      [volume]: { ...isRenamed && { name: VOLUME }, 'x-hivemind': { size: '64M', backup: 'hourly', standby: '15s' } }
    }
  })
}

/** The role runs a script that adds a line to a file each second. All nodes share that file, so it orders the acts. */
export const roleSource = (version: string, file: string): string => `import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'
const SCRIPT = 'echo "$0" >> "$1"; echo begun; while sleep 1; do echo "$0" >> "$1"; done'
let script
export const role = defineRole({
  name: '${ROLE}', version: '${version}', holders: 'one', config: z.object({}), select: () => 0,
  async reconcile (_view, { confirm, fence, self, signal }) {
    script?.kill()
    await confirm()
    const line = [self.name, fence, '${version}'].join(' ')
    script = spawn('sh', ['-c', SCRIPT, line, ${JSON.stringify(file)}], { signal })
    await once(script.on('error', () => {}).stdout, 'data', { signal })
  }
})
`
