/**
 * `hivemind pool` as a user types it, on three voters and the provider `local`, whose machine is a real agent. No
 * `hivemind` is on the PATH of roles.
 *
 * Roles: fleet.
 */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { killProcesses } from '../../packages/roles/fleet/src/local/machine-processes.ts'
import { Site, until } from '../rig/index.ts'

const site = new Site({ t })
const machines = site.path('machines')
t.teardown(async () => {
  const homes = existsSync(machines) ? readdirSync(machines, { withFileTypes: true }) : []
  for (const home of homes.filter(entry => entry.isDirectory())) await killProcesses(join(machines, home.name))
})

const items = async (line: string): Promise<ReadonlyArray<Readonly<Record<string, unknown>>>> =>
  (await site.a.json(`${line}`)).items

await site.voters(3)
await site.a.run(`role enable fleet --on c --set providers.local.directory=${machines}`)

t.test('a dry run adds no pool', async t => {
  t.match(await site.a.run('pool add px --provider local --maximum 2 --dry-run'), /dry run/)
  t.same(await items('pool list'), [])
})

t.test('the machine of a new pool joins', async t => {
  t.match(
    await site.a.run('pool add px --provider local --minimum 1 --maximum 2 --idle 10m --budget 20.50'),
    /index \d+/
  )
  t.match(await site.a.run('pool show px'), /idleSeconds +600\n/)
  await until('the node of the machine', async () => (await items('fleet list'))[0]?.['state'] === 'joined')
})

t.test('a change prints what it replaces', async t => {
  t.match(
    await site.a.run('pool change px --budget 0 --free-low 10'),
    /--free-low was 25, and is 10\n--budget was 20\.50/
  )
})

t.test('lists and time limits are set, and cleared again', async t => {
  await site.a.run('pool change px --fallback-sizes big,bigger --ports 2222,53/udp --boot 30m --drain-limit 1h')
  t.match((await site.a.json('pool show px')).item, {
    fallbackSizes: ['big', 'bigger'],
    ports: ['2222', '53/udp'],
    bootSeconds: 1_800,
    drainLimitSeconds: 3_600
  })
  const cleared = await site.a.run('pool change px --fallback-sizes= --drain-limit 0s')
  t.match(cleared, /--fallback-sizes was big,bigger, and is none/)
})

t.test('raw JSON and old options still work', async t => {
  const definition = { provider: 'local', region: 'here', size: 'process', image: 'installed', maximum: 0 }
  await site.a.run(`resource create pool raw -d ${JSON.stringify(definition)}`)
  t.match(await site.a.run('scale announce px old --at 2090-01-05T08:00Z --minutes 240 --machines 2'), / 240 /)
  t.match(await site.a.run('scale announce px new --at 2090-01-05T08:00Z --for 4h --machines 2'), / 240 /)
  await site.a.run('scale simulate px 10 --freeLow 5')
  t.match(await items('pool list'), { length: 2 })
})

t.test('a load that is too long for a URL reaches the simulation', async t => {
  t.match(await site.a.try(`scale simulate px ${Array(12_096).fill(100).join()}`), { stderr: /numbers need --every/ })
})

t.test('an unknown pool ends a command with 5', async t => {
  t.match(await site.a.try('pool show none'), { code: 5, stderr: /there is no pool "none"/ })
})

t.test('lists come from the log while the holder is down', async t => {
  await site.c.kill()
  t.same(
    (await items('pool list')).map(({ name }) => name),
    ['px', 'raw']
  )
  t.match(await items('fleet list'), [{ pool: 'px', state: 'joined' }])
  t.match(await items('scale history px'), [{ change: 'create 1' }])
  await site.c.start()
})

t.test('a removal names the machines that it drains', async t => {
  await until('the holder', async () => (await site.a.try('scale status')).code === 0)
  t.match(await site.a.run('pool remove px'), /these machines are drained, .*: px-/)
  await until('the drain', async () => (await items('fleet list')).every(({ state }) => state !== 'joined'))
})
