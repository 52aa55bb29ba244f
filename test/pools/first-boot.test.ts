/**
 * Goal: what holds up a new machine is in `fleet list`, and stays in the log. Method: real agents on a fake provider,
 * whose user data reports a step and waits, and a team's role with a port on which nothing listens at first.
 *
 * Roles: fleet, package-server.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import t from 'tap'
import { freePort, until } from '../rig/index.ts'
import { MachineCluster } from './machine-cluster.ts'

const SHOP = `import { defineRole } from '@hivemind/role'
import { z } from 'zod'
export const role = defineRole({
  name: 'shop', version: '1.0.0', holders: 'every', config: z.object({ port: z.int() }),
  select: () => 0, reconcile () {},
  systemPackages: { dash: 'sh' }, ports: ({ port }) => [{ port }, { port: 443, onDemand: true }]
})`
const USER_DATA = `echo '{{rolepackages}}; {{ports}}' > "$DIRECTORY.needs"
until curl -sf --noproxy '*' -H 'Authorization: Bearer {{bootkey}}' -d 'apt is locked' {{booturls}}; do sleep 1; done
until [ -e "$DIRECTORY.go" ]; do [ -e "$DIRECTORY.needs" ] || exit; sleep 0.2; done
exec hivemind join {{peers}} --name {{name}} --token {{token}} --listen "127.0.0.1:$PORT" --data-dir "$DIRECTORY"`

const cluster = new MachineCluster()
t.teardown(() => cluster.stop())
const path = (name: string): string => cluster.site.path(name)
const run = async (words: string, input?: string): Promise<string> =>
  await cluster.site.a.run(words, input === undefined ? {} : { input })
const shown = async (reason: RegExp) =>
  await until(
    String(reason),
    async () => (await cluster.machines()).find(machine => reason.test(machine.reason)),
    180_000
  )

t.test('a machine says what it waits for, and is ready when its ports answer', async t => {
  const port = await freePort()
  const packagePort = await freePort()
  await cluster.start(1, { paused: 'until all is set up', portCheck: 'on' })
  writeFileSync(path('shop.ts'), SHOP)
  await run('secret set fleet-user-data --roles fleet', USER_DATA)
  await run(
    `role enable package-server --on a --set file=${path('shop.ts')} --set address=127.0.0.1 --set port=${packagePort}`
  )
  await run(`role enable ${path('shop.ts')} -l pool=px --set port=${port}`)
  await run('scale resume px')
  const { name } = await shown(/^first boot: apt is locked$/)
  t.match(await run('fleet list'), 'first boot: apt is locked')
  t.equal(readFileSync(path(`${name}.needs`), 'utf8'), `dash; 7400/tcp ${port}/tcp 443/tcp\n`)
  writeFileSync(path(`${name}.go`), '')
  t.match(await shown(/^not reached/), { state: 'joined', reason: `a cannot connect to port ${port} of 127.0.0.1` })
  const server = createServer(socket => socket.destroy()).listen(port, '127.0.0.1')
  t.teardown(() => {
    server.close()
  })
  await cluster.settled(1)
  await run('scale pause px')
  await run(`fleet delete ${name} --force --yes`)
  await cluster.settled(0)
  t.match(await run(`log search --object ${name}`), 'first boot: apt is locked')
})
