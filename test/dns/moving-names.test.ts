/**
 * Goal: routes that are added before their DNS moves raise one note, and a name gets its certificate when it arrives.
 * Method: one node with the real nginx. The CA pebble and the role ask its name server, whose records we change.
 *
 * Roles: certificates, dns, nginx.
 */
import t from 'tap'
import { skip as lacksNginx } from '../../packages/roles/nginx/test/nginx.ts'
import { freePort, Site, until } from '../rig/index.ts'
import { hasPebble, Pebble } from '../rig/programs/pebble.ts'

const skip = lacksNginx || (!hasPebble && 'needs pebble')
const site = new Site()
const pebble = new Pebble(site.directory)
t.teardown(async () => {
  await site.stopProcesses()
  await pebble.stop()
  await site.stop()
})

type Row = Readonly<Record<string, string>>
const enable = async (role: string, config: object): Promise<string> =>
  await site.a.run(`role enable ${role} --timeout 60s --config ${JSON.stringify(config)}`)
const count = async (state: string): Promise<number> =>
  ((await site.a.json('certificate list')).item as Row[]).filter(one => one['state'] === state).length
const problems = async (): Promise<readonly string[]> =>
  (JSON.parse((await site.a.try('problems -o json')).stdout).items as Row[])
    .filter(({ role }) => role !== '')
    .map(({ severity, type }) => `${severity} ${type}`)

t.test('40 names wait quietly, and one that arrives is ordered', { skip }, async t => {
  await site.voters(1)
  const port = await freePort()
  const httpsPort = await freePort()
  const listen = `127.0.0.1:${await freePort()}`
  await enable('dns', { zone: 'test', listen })
  await site.a.run('dns set *.test A 127.0.0.2 --ttl 1s')
  await enable('nginx', { port, httpsPort, address: '127.0.0.1' })
  for (let at = 0; at < 40; at++) await site.a.run(`route add site${at}.test --to redirect:https://shop.test`)
  await pebble.start(port, listen)
  await enable('certificates', { agreed: true, directory: pebble.url, caFile: pebble.caFile, resolvers: [listen] })
  await until('40 failed orders', async () => (await count('needs DNS')) === 40)
  await until('the note', async () => (await problems()).length > 0)
  t.same(await problems(), ['info needs-dns'])

  const show = 'resource show certificate/site0.test -o json'
  await until('the first lookup', async () => (await site.a.run(show)).includes('away.'))
  // As after some hours, the next retry is far away.
  const definition = { ...JSON.parse(await site.a.run(show)).item.definition, nextAt: '2100-01-01T00:00:00.000Z' }
  await site.a.run(`resource change certificate/site0.test -d ${JSON.stringify({ ...definition, problem: 'refused' })}`)
  await site.a.run('dns set site0.test A 127.0.0.1')
  await until('the certificate', async () => (await count('valid')) === 1)
  t.same(await problems(), ['info needs-dns'])
})
