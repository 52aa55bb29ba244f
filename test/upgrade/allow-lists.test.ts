/**
 * Goal: networks with host bits that release 0.1.8 has stored keep their meaning, and block no later change. Method:
 * one node, whose lists all have 127.9.9.9/8, which contains the address of this client.
 *
 * Roles: dns, nginx.
 */
import { Resolver } from 'node:dns/promises'
import t from 'tap'
import { ROOT } from '../../packaging/assemble.ts'
import { freePort, run, Site, unavailable, until } from '../rig/index.ts'
import { Installations } from '../rig/installations.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'

const old = oldRelease(RELEASES['0.1.8'])
const skip = unavailable('nginx') || (old === null && 'the history does not contain the commit')
const STORED = '127.9.9.9/8'

const site: Site = new Site({ t, timeout: '60s', each: name => ({ hivemind: programs.hivemind(name) }) })
const programs = new Installations(site.directory)
t.teardown(async () => await site.stopProcesses())

t.test('stored networks still admit their clients, and are accepted again', { skip }, async t => {
  await programs.assemble('old', old?.root ?? '')
  await programs.assemble('new', ROOT)
  programs.install('a', 'old')
  await site.init('a')
  const nginx = { address: '127.0.0.1', port: await freePort(), httpsPort: await freePort(), trustedProxies: [STORED] }
  const dns = { listen: `127.0.0.1:${await freePort()}`, clients: [STORED], transfer: { allow: [STORED] } }
  const https = `127.0.0.1:${await freePort()}`
  await site.a.run('role enable nginx --config', JSON.stringify(nginx))
  await site.a.run('role enable dns --config', JSON.stringify(dns))
  await site.a.run(`route add 127.0.0.1 --to redirect:https://shop.test --allow ${STORED}`)
  await site.a.run(`agent https on --listen ${https} --monitors ${STORED}`)
  const token = (await site.a.run(`access-token create ci --permission admin --from ${STORED}`)).trim()
  const file = await site.a.run('export')

  programs.install('a', 'new')
  for (const verb of ['stop', 'start']) await site.a.run('agent', verb)
  site.a.adoptAgent()
  await site.a.run('upgrade finish')

  site.write('hivemind.yaml', file)
  await site.a.run('apply -f', site.path('hivemind.yaml'))
  await site.a.run('role update dns --set responsesPerSecond=500')
  await site.a.run('role update nginx --config', JSON.stringify({ ...nginx, trustedProxies: [STORED, '10.0.0.0/8'] }))
  await site.a.run(`route change 127.0.0.1 --allow ${STORED},10.0.0.0/8 --accept opens:127.0.0.1`)
  await site.a.run('route add 127.0.0.1/inherits --to redirect:https://shop.test')
  await site.a.run(`agent https on --monitors ${STORED},10.0.0.0/8`)
  await site.a.client.call('resource-change', { params: { name: 'access-token/ci' }, body: { tags: { team: 'web' } } })

  const env = { HOME: site.path('home'), HIVEMIND_TOKEN: token }
  const { url, pin } = (await site.a.client.call('https-show')).item
  t.match(await run(['context', 'add', 'prod', `${url}/#${pin}`], undefined, { env }), { code: 0 })
  t.match(await run(['status'], undefined, { env }), { code: 0 })
  t.equal((await fetch(`http://127.0.0.1:${nginx.port}/`, { redirect: 'manual' })).status, 308)
  const resolver = new Resolver()
  resolver.setServers([dns.listen])
  await t.resolves(until('an answer', async () => await resolver.resolveSoa('hive.internal')))
  t.match((await site.a.try(`route change 127.0.0.1 --allow ${STORED},127.9.9.9/3`)).stderr, /9\/3 has host bits set/)
})
