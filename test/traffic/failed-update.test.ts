/**
 * Goal: settings that harm a balancer reach no second one, and a harmed balancer leaves DNS. Method: the real nginx on
 * two nodes, and a server of the test that takes a port on one of them.
 *
 * Roles: certificates, dns, nginx.
 */
import { execFileSync } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createServer } from 'node:net'
import t from 'tap'
import { expectOk, freePort, Site, until } from '../rig/index.ts'

const skip = !existsSync('/usr/lib/nginx/modules/ngx_http_lua_module.so') && 'needs nginx with its Lua module'
const address = { a: '127.0.0.1', b: '127.0.0.2' }
const site = new Site({ t })
const squatter = createServer()
t.teardown(async () => {
  squatter.close()
  await site.stopProcesses()
})

t.test('updates of balancers', { skip }, async t => {
  await site.init('a')
  await site.join('b', 'a')
  const port = await freePort()
  const httpsPort = await freePort()
  const listen = `127.0.0.1:${await freePort()}`
  await once(squatter.listen(httpsPort, address.b), 'listening')
  const key = site.path('shop.key')
  const certificate = site.path('shop.crt')
  const request =
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=shop.test -addext ' +
    `subjectAltName=DNS:shop.test -keyout ${key} -out ${certificate}`
  execFileSync('openssl', request.split(' '), { stdio: 'ignore' })
  t.match(
    expectOk(await site.a.try(`role enable dns --on a --set listen=${listen}`)).stderr,
    'starts with clients=local'
  )
  await site.a.run(`role enable nginx --config ${JSON.stringify({ port, httpsPort, address })}`)
  await site.a.run('role enable certificates')
  await site.a.run(`certificate import ${certificate} --key ${key}`)
  const resolver = new Resolver()
  resolver.setServers([listen])
  const balancers = async (): Promise<string> => (await resolver.resolve4('web.service.hive.internal')).sort().join()

  await t.test('a balancer without HTTPS leaves DNS until an update repairs it', async t => {
    await until('only the good balancer', async () => (await balancers()) === address.a)
    const { stderr } = expectOk(await site.a.try(`role update nginx --set httpsPort=${await freePort()}`))
    t.match(stderr, `warning: this stops HTTPS on port ${httpsPort} of nginx`)
    await until('both balancers', async () => (await balancers()) === `${address.a},${address.b}`)
  })

  await t.test('a node on which the new port is taken keeps the old one, and stops the update', async t => {
    t.match(await site.a.try(`role update nginx --set httpsPort=${httpsPort}`), {
      code: 10,
      stderr: /failed on b, .*the previous settings stay in effect.*role update nginx --abort/s
    })
    await site.a.run('role update nginx --abort')
  })

  await t.test('a new critical problem stops the update at the first node', async t => {
    t.match(await site.a.try('role update nginx --set defaultCertificate=other.test'), {
      code: 10,
      stderr: /new problem with role\/nginx: there is no certificate for other\.test/
    })
    t.equal((await site.a.json('role show nginx')).item.update.done, 0)
  })

  await t.test('an agent that stops says what ends with it', async t => {
    t.match(expectOk(await site.a.try('agent stop')).stderr, 'warning: this stops the name server on a')
  })
})
