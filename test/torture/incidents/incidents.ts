/** What goes wrong at night: how each incident is staged, what the user misses, and what the real cause is. */
import { readFileSync } from 'node:fs'
import { runSystem } from '../../rig/cleanup.ts'
import { applyFile, isolate, loseNode } from '../../rig/steps/applications.ts'
import type { Stage } from './stage.ts'

type Step = (stage: Stage, name: string) => unknown

export interface Incident {
  /** Also the name of its service, application or role. */
  readonly name: string
  /** Makes something that works. */
  readonly prepare: Step
  readonly strike: Step
  /** What the user asks `why` about; by default the route NAME.test. */
  readonly missed?: string
  readonly cause: RegExp
  /** The object of the problem that must turn `status` from green; by default any with the name of the incident. */
  readonly alarm?: string
}

const service: Step = async (stage, name) => await stage.publish(name)
const application =
  (services?: Readonly<Record<string, object>>): Step =>
  async (stage, name) =>
    await stage.deploy(name, services)
const command =
  (line: string, ...more: readonly string[]): Step =>
  async stage =>
    await stage.site.run(line, ...more)
const hang: Step = async (stage, name) =>
  await stage.inside(name, 'web', 'echo "sleep 3600" > /flaw; kill -STOP $(busybox pidof httpd)')

const on = (node: string): object => ({ deploy: { placement: { constraints: [`node.labels.place == ${node}`] } } })
const NEEDS_DB = { environment: { NEEDS: 'busybox timeout 2 wget -q -O /dev/null http://db:8000/' } }
const CHECKED = {
  healthcheck: { test: 'wget -q -O /dev/null http://127.0.0.1:8000/', interval: '2s', timeout: '2s', retries: 2 }
}

const ROLE = `import { defineRole } from '@hivemind/role'
import { z } from 'zod'
export const role = defineRole({
  name: 'failing-role', version: '1.0.0', holders: 'every', config: z.object({}), watches: { resources: ['page'] },
  select: ({ resources }) => resources.length,
  reconcile (pages) { if (pages > 0) throw new Error('the folder of pages is read-only') }
})`

const SERVICES: readonly Incident[] = [
  {
    name: 'dead-service',
    prepare: service,
    strike: (stage, name) => stage.listen(name, null),
    cause: /service dead-service on b fails its check.*ECONNREFUSED/
  },
  {
    name: 'loopback',
    prepare: service,
    strike: (stage, name) => stage.listen(name, '127.0.0.1'),
    cause: /listens on 127\.0\.0\.1 only/
  },
  {
    name: 'server-errors',
    prepare: service,
    strike: (stage, name) => stage.setPage(name, 'false'),
    cause: /status 500/
  },
  {
    name: 'wrong-target',
    prepare: service,
    strike: command('route change wrong-target.test --to service:shpo'),
    cause: /no node has registered a service shpo/
  },
  {
    name: 'lost-secret',
    async prepare(stage, name) {
      await stage.publish(name)
      const users = stage.site.write('users', `ann:${runSystem('openssl', 'passwd', '-6', 'a password')}`)
      await stage.site.run(`secret set nginx.${name} --roles nginx --file`, users)
      await stage.site.run(`route change ${name}.test --auth nginx.${name}`)
    },
    strike: command('secret remove nginx.lost-secret --yes'),
    cause: /secret\/nginx\.lost-secret: /
  },
  {
    name: 'failing-role',
    prepare: async stage => await stage.site.run('role enable --on b', stage.site.write('role.ts', ROLE)),
    strike: command('resource create page home'),
    missed: 'failing-role',
    cause: /the folder of pages is read-only/
  }
]

const APPLICATIONS: readonly Incident[] = [
  {
    name: 'memory-kills',
    prepare: application(),
    strike: async (stage, name) => await stage.plant(name, 'web', 'exec dd if=/dev/zero of=/dev/null bs=100M count=1'),
    cause: /lack of memory|more memory|out of memory/
  },
  {
    name: 'crashing-worker',
    prepare: application({ worker: {} }),
    strike: async (stage, name) => await stage.plant(name, 'worker', 'exit 3'),
    missed: 'app/crashing-worker',
    cause: /exit code 3/
  },
  {
    name: 'hanging',
    prepare: application({ web: CHECKED }),
    strike: hang,
    cause: /health check/
  },
  {
    // A replica with a volume gets no successor, so this hang lasts.
    name: 'stuck',
    prepare: application({ web: { ...CHECKED, volumes: ['data:/data'] } }),
    strike: hang,
    cause: /health check/
  },
  {
    name: 'dead-database',
    prepare: application({ db: {}, web: { ...NEEDS_DB, depends_on: ['db'] } }),
    strike: async (stage, name) => await stage.plant(name, 'db', 'exit 4'),
    cause: /dead-database.db.*exit code 4/
  },
  {
    name: 'wrong-password',
    prepare: application({
      web: { environment: { NEEDS: 'test ! -e /rotated || ! echo FATAL: password authentication failed >&2' } }
    }),
    strike: async (stage, name) => await stage.inside(name, 'web', ': > /rotated'),
    cause: /password authentication failed/
  },
  {
    name: 'scaled-away',
    prepare: application(),
    strike: command('app scale scaled-away web=0 --detach'),
    cause: /scaled to 0/
  },
  {
    name: 'full-volume',
    prepare: application({
      web: { volumes: ['data:/data'], environment: { NEEDS: 'head -c 4096 /dev/zero >> /data/orders' } }
    }),
    strike: async (stage, name) => await stage.inside(name, 'web', 'cat /dev/zero > /data/dump'),
    cause: /full-volume_data.* is full/
  },
  {
    name: 'no-room',
    prepare: async stage => await stage.allowContainers(),
    async strike(stage, name) {
      await stage.site.run(`vm define ${name} --driver container --image site --memory 4000G`)
      await stage.site.run(`vm start ${name} --detach`)
    },
    missed: 'no-room',
    cause: /no node can run it.*memory/
  },
  {
    // It begins when `apply` has failed, as in a pipeline that nobody watches.
    name: 'bad-release',
    prepare: application(),
    strike: async (stage, name) =>
      await applyFile(stage.site, stage.compose(name, { web: { command: 'sh -c "exit 5"' } }), ['--yes']),
    missed: 'app/bad-release',
    cause: /release 2 has failed.*exit code 5/
  }
]

const disabled = (role: string): Pick<Incident, 'strike' | 'cause' | 'alarm'> => ({
  strike: command(`role disable ${role} --yes`),
  cause: new RegExp(`role ${role} is disabled`),
  alarm: `role/${role}`
})

const ROLES: readonly Incident[] = [
  { name: 'no-balancer', prepare: service, ...disabled('nginx') },
  {
    name: 'no-deployer',
    prepare: application({ worker: {} }),
    missed: 'no-deployer',
    ...disabled('hivemind-deployer')
  },
  {
    name: 'no-proxy',
    missed: 'user/ada',
    ...disabled('ssh-proxy'),
    async prepare(stage) {
      runSystem('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', stage.site.path('ada'))
      await stage.site.run('role enable ssh-proxy --on a --config', JSON.stringify({ targets: ['127.0.0.1:9000'] }))
      await stage.site.run('user add ada', readFileSync(stage.site.path('ada.pub'), 'utf8').trim())
    }
  }
]

const STOPS: readonly Incident[] = [
  { name: 'no-hypervisor', prepare: application({ web: on('a') }), ...disabled('hypervisor') },
  {
    name: 'stopped-node',
    prepare: async (stage, name) => await stage.publish(name, 'c'),
    async strike(stage, name) {
      await stage.site.c.run('agent stop')
      stage.listen(name, null)
    },
    cause: /voter c was stopped/,
    alarm: 'node/c'
  }
]

const DEAD_NODE: Incident = {
  name: 'dead-node',
  // The file does not say that `web` needs `db`.
  prepare: application({ db: { ...on('c'), volumes: ['data:/data'] }, web: { ...on('a'), ...NEEDS_DB } }),
  strike: async ({ site }) => await loseNode(site, 'c'),
  cause: /voter c is unreachable/,
  alarm: 'node/c'
}

const NO_QUORUM: Incident = {
  name: 'no-quorum',
  prepare: service,
  strike: ({ site }) => isolate(site, 'a'),
  cause: /node b does not answer/,
  alarm: 'cluster'
}

/** The incidents of a round share a cluster, because none of them harms what another one needs. */
export const ROUNDS: ReadonlyArray<readonly Incident[]> = [
  [...SERVICES, ...APPLICATIONS],
  ROLES,
  STOPS,
  [DEAD_NODE],
  [NO_QUORUM]
]
