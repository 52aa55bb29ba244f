/** Programs and services of a role in the harness, and what `defineRole` refuses about them. */
import t from 'tap'
import * as z from 'zod'
import { harness } from '../../src/harness.ts'
import { defineRole, type ProgramInput } from '../../src/index.ts'

const CONFIG = z.object({ port: z.int().default(80) })
type Server = Partial<ProgramInput<z.output<typeof CONFIG>>>
const web = (over: Server = {}, holders: 'one' | 'every' = 'every') =>
  defineRole({
    name: 'web',
    version: '1.0.0',
    holders,
    publishes: ['services'],
    config: CONFIG,
    watches: { resources: ['*'] },
    processes: {
      server: {
        lifetime: 'role',
        command: ({ ports }) => ['serve', String(ports['http'])],
        ports: ({ port }) => ({ http: port }),
        ...over
      }
    },
    select: ({ resources }) => resources.length,
    async reconcile(sites, { process, serve }) {
      const server = process('server')
      const { pid } = await server.status()
      const {
        ports: { http = 0 },
        pid: present
      } = await server.start()
      if (pid === present) await server.signal('SIGHUP')
      await serve('site', sites > 1 ? null : { port: http, standby: true })
    }
  })

t.test('the harness records the programs and services of a role', async t => {
  const cluster = harness(web({ ready: () => false }), { config: { port: 81 } }).grant()
  await cluster.settled()
  t.match(cluster.processes.get('server'), { state: 'ONLINE', command: ['serve', '81'], signals: { length: 0 } })
  t.match(cluster.served.get('site'), { port: 81, accepting: true, standby: true })
  const site = { kind: 'site', definition: {}, tags: {}, parent: '', keys: [], version: 1 }
  cluster.apply({ resources: ['a', 'b'].map(name => ({ ...site, id: name, name })) })
  await cluster.settled()
  t.match(cluster.processes.get('server'), { signals: ['SIGHUP'] })
  t.equal(cluster.served.size, 0)
  await cluster.stop()
})

t.test('invalid programs are refused', async t => {
  const refused = (make: () => unknown, message: RegExp): void => {
    t.throws(make, { code: 'HIVE_ROLE_MANIFEST', message })
  }
  refused(() => web({ outlives: ['updating'] }, 'one'), /server\.outlives: not allowed in a role with a lease/)
  refused(() => web({ stop: { ms: 1e6 } }), /processes\.server\.stop\.ms/)
  const cluster = harness(web({ ready: 'https' })).grant()
  while (cluster.failures.length === 0) await new Promise(resolve => setImmediate(resolve))
  t.match(cluster.failures[0], /there is no port "https", only http/)
  await cluster.stop()
})
