/**
 * Goal: what holds up a new machine is in `fleet list`, and stays in the log. Method: real agents on a fake provider,
 * whose user data reports a step and waits, and a team's role with a port on which nothing listens at first.
 *
 * Roles: fleet, package-server.
 */
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import t from 'tap'
import { freePort, type Site, until } from '../rig/index.ts'
import { machinesOf, startPool } from './real-machines.ts'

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

const shown = async (site: Site, reason: RegExp) =>
  await until(
    String(reason),
    async () => (await machinesOf(site)).find(machine => reason.test(machine.reason)),
    180_000
  )

t.test('a machine says what it waits for, and is ready when its ports answer', async t => {
  const port = await freePort()
  const packagePort = await freePort()
  const { site, cloud } = await startPool(t, 'a', { paused: 'until all is set up', portCheck: 'on' })
  site.write('shop.ts', SHOP)
  await site.run('secret set fleet-user-data --roles fleet', { input: USER_DATA })
  await site.run(
    `role enable package-server --on a --set file=${site.path('shop.ts')} --set address=127.0.0.1 --set port=${packagePort}`
  )
  await site.run(`role enable ${site.path('shop.ts')} -l pool=px --set port=${port}`)
  await site.run('scale resume px')
  const { name } = await shown(site, /^first boot: apt is locked$/)
  t.match(await site.run('fleet list'), 'first boot: apt is locked')
  t.equal(readFileSync(site.path(`${name}.needs`), 'utf8'), `dash; 7400/tcp ${port}/tcp 443/tcp\n`)
  site.write(`${name}.go`, '')
  t.match(await shown(site, /^not reached/), {
    state: 'joined',
    reason: `a cannot connect to port ${port} of 127.0.0.1`
  })
  const server = createServer(socket => socket.destroy()).listen(port, '127.0.0.1')
  t.teardown(() => {
    server.close()
  })
  await cloud.settled(1)
  await site.run('scale pause px')
  await site.run(`fleet delete ${name} --force --yes`)
  await cloud.settled(0)
  t.match(await site.run(`log search --object ${name}`), 'first boot: apt is locked')
})
