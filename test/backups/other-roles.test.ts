/**
 * Goal: a role that does not work is no obstacle to enabling backups. Method: one agent, whose nginx finds its port
 * taken, and the real restic.
 *
 * Roles: backup, nginx.
 */
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { createServer } from 'node:net'
import t from 'tap'
import { freePort, Site, unavailable } from '../rig/index.ts'

t.test('backups can be enabled while nginx cannot listen', { skip: unavailable('restic', 'nginx') }, async t => {
  const site = new Site()
  t.teardown(() => site.stop())
  await site.init()
  const port = await freePort()
  const other = createServer().listen(port, '127.0.0.1')
  t.teardown(() => other.close())
  await once(other, 'listening')
  // The node gets the role only later, because `role enable` would refuse a taken port.
  await site.a.run(`role enable nginx -l web=yes --set address=127.0.0.1 --set port=${port} --wait 0s`)
  await site.a.try('node tag a web=yes')
  t.match((await site.a.try('role doctor nginx')).stdout, /another program listens/)

  mkdirSync(site.path('repository'))
  const input = (await site.a.json('secret rotate')).item.recoveryKey
  t.match(await site.a.run('backup enable', site.path('repository'), { input }), /^backups go to /)
})
