/**
 * What the cluster of a mixed run serves: a shop with a worker, a database and its sidecar, and a team's role. All is
 * made of busybox, so that several runs fit on a small machine.
 *
 * The database syncs each write before it acknowledges it. Like RabbitMQ, it also has a queue in a folder that is named
 * after its host. Like nginx, the sidecar looks its peer up only when it starts.
 */
import { readFileSync } from 'node:fs'
import { dockerArchive } from '../../../packages/roles/hypervisor/test/support/tar-archive.ts'

export const APP = 'shop'
export const ROUTE = 'shop.test'
export const VOLUME = 'shop_data'
export const ROLE = 'ticker'
export const USER = 'ada'
export const DNS_NODE = 'b'
export const SSH_NODE = 'c'
/** The site of the sidecar. Some releases give it the other host, or a route for the path. */
export const OFFICE = { host: 'office.test', otherHost: 'staff.test', path: '/api', user: 'ann', password: 'sesame' }

const OFFICE_ROUTES: Readonly<Record<string, readonly unknown[]>> = {
  hosts: [OFFICE.host, OFFICE.otherHost],
  paths: [OFFICE.host, { route: OFFICE.host + OFFICE.path, max_body: '8M' }],
  moved: [OFFICE.otherHost]
}

const FETCH = 'busybox timeout 3 wget -q -O -'
const HEADER = 'Content-Type: text/plain\\r\\n\\r\\n'

const FILES = {
  serve: `trap exit TERM
case $1 in
  broken) exit 1 ;;
  worker) while :; do ${FETCH} http://db:8000/cgi-bin/orders && ${FETCH} $REPORT; sleep 2; done > /dev/null & ;;
  db) [ -d /data/queue@* ] || mkdir /data/queue@$(hostname)
    touch /data/orders; export SERVER=$(head -c 8 /proc/sys/kernel/random/uuid); httpd -f -p 8000 -h /db & ;;
  web) DB=db httpd -f -p 8000 -h /web & ;;
  sidecar) until peer=$(nslookup -type=a db. | sed -n '/^Name/,$s/^Address: //p' | grep -m 1 .); do sleep 1; done
    DB=$peer httpd -f -p 8000 -h /web & ;;
esac
wait $!`,
  // The padding makes each answer need packets of the full size.
  'db/cgi-bin/orders': `set -e
case $QUERY_STRING in
  all) orders=$(cat /data/orders) ;;
  queue) [ ! -d /data/queue@$(hostname) ] || orders=1 ;;
  ?*) echo $QUERY_STRING >> /data/orders; dd if=/dev/null of=/data/orders conv=notrunc,fsync 2> /dev/null ;;
esac
printf '${HEADER}%4000s\\n%s\\nserver %s' '' "$orders" $SERVER`,
  [`web${OFFICE.path}/index.html`]: '',
  'web/cgi-bin/index.cgi': `printf '${HEADER}%s' $VERSION`,
  'web/cgi-bin/orders': `answer=$(${FETCH} "http://$DB:8000/cgi-bin/orders?$QUERY_STRING" 2>&1) ||
  printf 'HTTP/1.1 500 Failed\\r\\n'
printf '${HEADER}%s' "$answer"`
}

export const imageArchive = (): Buffer =>
  dockerArchive({}, [
    [
      { type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') },
      { type: 'link', name: 'bin/sh', text: 'busybox' },
      ...Object.entries(FILES).map(([name, text]) => ({ type: 'file', name, text: `#!/bin/sh\n${text}\n` }) as const)
    ]
  ])

export const commandOf = (service: string): string => `/bin/sh /serve ${service}`

/** A service of a Compose file. */
export const containerOf = (command: string): object => ({
  image: APP,
  command,
  mem_limit: '32M',
  storage_opt: { size: '16M' },
  stop_grace_period: '2s'
})

/** The stored variable that only this service uses. */
export const variableOf = (service: string): string => `${service.toUpperCase()}_SETTING`
const settingOf = (service: string): object => ({ SETTING: `\${${variableOf(service)}:-none}` })

/**
 * @param variant - `broken` crashes. `renamed` has other keys for the worker and the volume, and keeps the volume by
 *   its name, which `misnamed` forgets. `migration` has a job that fails. `hosts`, `paths` and `moved` have other
 *   routes to the sidecar.
 * @param outside - the address to which the worker reports
 */
export function composeFile(variant: string, version: string, outside: string): string {
  const service = (name: string): object => containerOf(commandOf(name))
  const isRenamed = variant === 'renamed'
  const volume = isRenamed || variant === 'misnamed' ? variant : 'data'
  const hasJob = variant === 'migration'
  const needs = { db: { condition: 'service_started' }, migrate: { condition: 'service_completed_successfully' } }
  return JSON.stringify({
    name: APP,
    services: {
      db: { ...service('db'), environment: settingOf('db'), volumes: [`${volume}:/data`] },
      sidecar: {
        ...service('sidecar'),
        depends_on: ['db'],
        'x-hivemind': { route: OFFICE_ROUTES[variant] ?? OFFICE.host, port: 8_000, test: 'GET /cgi-bin/orders' }
      },
      ...(hasJob && { migrate: { ...service('broken'), environment: { VERSION: version }, depends_on: ['db'] } }),
      web: {
        ...service(variant === 'broken' ? variant : 'web'),
        environment: { VERSION: version, ...settingOf('web') },
        depends_on: hasJob ? needs : ['db'],
        deploy: { replicas: 2 },
        'x-hivemind': { route: ROUTE, port: 8_000 }
      },
      [isRenamed ? 'worker2' : 'worker']: {
        ...service('worker'),
        environment: { REPORT: `http://${outside}/worker` },
        depends_on: ['db']
      }
    },
    volumes: {
      [volume]: { ...(isRenamed && { name: VOLUME }), 'x-hivemind': { size: '64M', backup: 'hourly', standby: '15s' } }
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
