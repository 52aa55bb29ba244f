/**
 * Goal: requests, commands and reports of a role work on every node, and a role follows the tags of nodes. Method: a
 * voter and two members.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { Site, startCommand, until } from '../rig/index.ts'

const site = new Site()
const directory = mkdtempSync(join(tmpdir(), 'hm-reach-'))
t.teardown(async () => {
  await site.stop()
  rmSync(directory, { recursive: true, force: true })
})

const ONE = `'one'`
const EVERY = `'every'`
const write = (name: string, holders: string, more: string): string => {
  const at = join(directory, `${name}.ts`)
  writeFileSync(
    at,
    `import { defineAsk, defineRole } from '@hivemind/role'
  import { z } from 'zod'
  const watching = new Set()
  let open = () => {}
  export const role = defineRole({
    name: '${name}', version: '1.0.0', holders: ${holders}, config: z.object({}), select: () => 0, ${more}
  })`
  )
  return at
}
const GATE = `publishes: ['gates'],
  reconcile (_view, { publish, self }) {
    publish('gates', { by: self.name })
    console.log('a gate of ' + self.name)
  },
  asks: {
    where: defineAsk(z.object({ loud: z.boolean().default(false) }), (_input, { self }) => [{ node: self.name }], {
      reads: true
    }),
    open: defineAsk(z.object({}), () => open()),
    own: defineAsk(z.object({}), (_input, { self }) => self.name, { local: true }),
    broken: defineAsk(z.object({}), () => undefined.x),
    watchers: defineAsk(z.object({}), () => watching.size, { reads: true }),
    watch: defineAsk(z.object({}), async function * (_input, { signal }) {
      watching.add(signal)
      try {
        yield 'closed'
        await new Promise((resolve, reject) => {
          open = resolve
          signal.addEventListener('abort', () => reject(signal.reason))
        })
        yield 'open'
        await new Promise((_, reject) => { signal.addEventListener('abort', () => reject(signal.reason)) })
      } finally { watching.delete(signal) }
    })
  },
  commands: { where: { about: 'Show where the gate is.', columns: ['node'] } }`
const ZONE = `reconcile () {},
  asks: { list: defineAsk(z.object({}), (_input, { self }) => [{ place: 'at ' + self.name }], { reads: true }) },
  commands: { list: { about: 'List places.', columns: ['place'] } }`

const isReady = async (name: string, role: string): Promise<boolean> =>
  (await site.node(name).client.call('role-show', { params: { name: role } })).item.here?.state === 'ready'

t.before(async () => {
  await site.voters(1)
  await site.join('b', 'a')
  await site.join('c', 'a')
  await site.a.run('role enable', write('gate', ONE, GATE), '--on', 'c')
  await until('the role', async () => await isReady('c', 'gate'))
})

t.test('a request reaches the holder from any node, with the rights of its caller', async t => {
  for (const name of ['a', 'b', 'c'])
    t.same(JSON.parse(await site.node(name).run('role ask gate where')), [{ node: 'c' }], `from ${name}`)
  const { client } = site.b
  await t.rejects(client.askRole({ role: 'gate', ask: 'open', reads: true }), { code: 'HIVE_ROLE_ASK' })
  await t.rejects(client.askRole({ role: 'gate', ask: 'own' }), { code: 'HIVE_ROLE_ELSEWHERE', message: /--on NODE/ })
  t.equal(JSON.parse(await site.b.run('role ask gate own --on c')), 'c')
  t.match((await site.b.try('role ask gate own --on a')).stderr, /gate is not running on a/)
  t.match((await site.b.try('role ask gate broken')).stderr, /reading 'x'\) \(.*gate\.ts:\d+\)/)
})

t.test('a streamed answer appears as it comes, and ends with its caller', async t => {
  const watching = startCommand(['role', 'ask', 'gate', 'watch', '--data-dir', site.b.dataDir])
  await until('the first value', async () => watching.written() === 'closed\n')
  await site.a.run('role ask gate open')
  await until('the second value', async () => watching.written() === 'closed\nopen\n')
  t.equal(await site.a.run('role ask gate watchers'), '1\n')
  watching.child.kill('SIGKILL')
  await until('the end of the generator', async () => (await site.a.run('role ask gate watchers')) === '0\n')
})

t.test('commands, output and facts of a role are available on every node', async t => {
  t.equal(await site.b.run('gate where'), 'NODE\nc\n')
  t.match(await site.b.run('gate where --help'), /Show where the gate is[\s\S]*--loud/)
  t.match(await site.b.run('gate'), /Commands:\n {2}where {2}Show where the gate is/)
  t.match(await site.b.run('--help'), /Commands of your own roles: .*gate/)
  t.match(await site.b.run('help --all'), /Commands of your own roles:\n {2}gate where/)
  t.match((await site.b.try('gat where')).stderr, /there is no command "gat"/)
  t.match(await site.a.run('role logs gate'), /^c: a gate of c/m)
  t.match(await site.b.run('role logs gate'), /^c: \(hidden/)
  t.match(await site.b.run('role facts gates'), /gates +c +[\d.]+ m?s +by +"c"/)
  t.match(await site.b.run('role show gate'), /c +ready/)
  const taken = await site.a.try('role enable', write('node', EVERY, GATE))
  t.match(taken.stderr, /HIVE_ROLE_MANIFEST: .*"hivemind node" is built in/)
})

t.test('a streamed answer fails when its agent stops', async t => {
  const watching = startCommand(['role', 'ask', 'gate', 'watch', '--data-dir', site.b.dataDir])
  await until('the first value', async () => watching.written().startsWith('closed\n'))
  await site.b.run('agent stop')
  await watching.ended
  t.equal(watching.child.exitCode, 3)
  t.match(watching.written(), /the agent closed the connection in the middle of the response/)
  await site.b.start()
})

t.test('a role follows the tags of nodes, and a token gives a new node its tags', async t => {
  await site.a.run('role enable', write('zone', EVERY, ZONE), '-l', 'zone=ams')
  const held = async (): Promise<readonly string[]> =>
    (await site.a.client.call('role-show', { params: { name: 'zone' } })).item.holding.map(({ name }) => name)
  t.same(await held(), [])
  await site.a.run('node tag b zone=ams')
  await until('the tagged node', async () => await isReady('b', 'zone'))
  await site.join('d', 'a', ['--token', await site.token(['--tags', 'zone=ams,ssd'])])
  await until('the new node', async () => await isReady('d', 'zone'))
  t.same(await held(), ['b', 'd'])
  t.equal(await site.a.run('zone list --on all'), 'NODE  PLACE\nb     at b\nd     at d\n')
  await site.a.run('node tag b zone=fra')
  await until('the end on b', async () => (await held()).join() === 'd')
})
