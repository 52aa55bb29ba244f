/** Goal: a full disk and a wrong clock on the holder together make a consumer neither lose nor double an event. */
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { clocksUnavailable } from '../rig/hosts/clock.ts'
import { imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { startSite, until } from '../rig/index.ts'
import { postgresUnavailable, startPostgres } from '../rig/programs/postgres.ts'

const skip = imagesUnavailable('ext4') || clocksUnavailable() || postgresUnavailable()
const BOOKKEEPER = fileURLToPath(import.meta.resolve('../rig/fixtures/roles/bookkeeper.ts'))

t.test('each order is booked once, although the holder has a full disk and a wrong clock', { skip }, async t => {
  const site = await startSite({ t, nodes: { a: {}, b: { diskMiB: 400, clock: '+0' }, c: {} } })
  const postgres = await startPostgres(site)
  const order = (n: number) => site.a.run(`log append --type shop.ordered {"n":${n}} --timeout 60s`)
  const booked = () => postgres.query(`SELECT string_agg(n::text, ' ' ORDER BY id) FROM orders`)
  await site.run('role enable', BOOKKEEPER, '--on', 'b', '--set', `port=${postgres.port}`)
  await order(1)
  await until('the first order', async () => (await booked()) === '1')
  site.b.setClock('+1h')
  const freeDisk = site.b.fillDisk()
  for (const n of [2, 3]) await order(n)
  for (const type of ['clock-differs', 'disk-full']) await until(type, async () => (await site.a.problems(type))[0])
  freeDisk()
  await site.b.restart()
  await order(4)
  await until('the last order', async () => (await booked()).endsWith('4'))
  t.equal(await booked(), '1 2 3 4')
})
