/**
 * Goal: `role dev` runs each save of a role in a cluster whose contents outlast the reload, and waits out a bad save.
 * Method: one session, whose environment names another agent, as that of a user with a real cluster does.
 */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { Desk } from '../rig/clients/role-dev.ts'
import { run } from '../rig/index.ts'

const code = ({
  mark = '',
  name = 'ledger',
  cents = 'integer',
  settings = 'unit: z.string().default("EUR")'
}): string => `
import { defineRole } from '@hivemind/role'
import * as z from 'zod'
import { word } from './lib/word.ts'
export const role = defineRole({
  name: '${name}', version: '1.0.0', holders: 'one', watches: { resources: ['account'] },
  kinds: { account: { type: 'object', properties: { cents: { type: '${cents}' } } } },
  config: z.object({ owner: z.string(), ${settings} }),
  select: ({ resources }) => resources.map(({ name }) => name),
  reconcile (names, { log, config }) { log('info', ['${mark}', word, names, JSON.stringify(config)].join(' ')) },
  consumes: { orders: { events: { 'shop.ordered': z.number() }, apply (events, { log }) {
    if ('${mark}' === 'broken') throw new Error('not yet')
    log('info', 'applied ' + events.map(({ payload }) => payload))
  } } }
})`

const desk = new Desk()
t.teardown(async () => {
  await desk.clear()
})
const real = join(desk.home, 'real')
mkdirSync(real)
desk.save('ledger/lib/word.ts', "export const word: string = 'one'")
desk.save('ledger/index.ts', 'export const role = {')
const dev = desk.develop('ledger', ['--set', 'owner=ann'], 'pipe', {
  HIVEMIND_DATA_DIR: real,
  HIVEMIND_ADDR: join(real, 'agent.sock'),
  HIVEMIND_LITE_SOCKET: join(real, 'lite.sock')
})
const save = (version: Parameters<typeof code>[0]): void => desk.save('ledger/index.ts', code(version))
const pidOf = async (): Promise<number> =>
  (JSON.parse((await dev.type('role show ledger --json')).stdout) as { item: { here: { pid: number } } }).item.here.pid

t.test('a role that begins with a syntax error runs at the next save, and the real agent is left alone', async t => {
  await dev.prints(/HIVE_ROLE_LOAD: .*ledger\/index\.ts:1[\s\S]*waiting for the next save/)
  save({ mark: 'first' })
  await dev.prints(/ledger: first one {2}\{"owner":"ann","unit":"EUR"\}/)
  t.match((await dev.type('role list')).stdout, /ledger +1\.0\.0/)
  t.strictSame(readdirSync(real), [])
})

t.test('resources and unapplied events outlast a reload', async t => {
  await dev.type('resource create account main -d {"cents":1}')
  save({ mark: 'broken' })
  await dev.prints(/ledger: broken one main/)
  await dev.type('log append --type shop.ordered 7')
  await dev.prints(/consumer orders: failing: not yet \(.*ledger\/index\.ts:12\)/)
  save({ mark: 'mended' })
  t.equal((await dev.prints(/ledger: mended one (\S+)[\s\S]*ledger: applied 7/))[1], 'main')
  t.match(dev.command.written(), /ledger 1\.0\.0 has reconciled after \d/)
})

t.test('a save in a subfolder counts, by renaming again and in place', async t => {
  desk.save('ledger/lib/word.ts', "export const word = 'two'")
  await dev.prints(/ledger: mended two/)
  writeFileSync(join(desk.home, 'ledger/lib/word.ts'), "export const word = 'three'")
  t.ok(await dev.prints(/ledger: mended three[\s\S]*has reconciled/))
})

t.test('after a syntax error the last code goes on', async t => {
  const before = await pidOf()
  desk.save('ledger/index.ts', '\n\nconst = 1')
  await dev.prints(/HIVE_ROLE_LOAD: .*ledger\/index\.ts:3[\s\S]*the previous code keeps running/)
  t.equal(await pidOf(), before)
})

t.test('a kind that its resources do not fit is refused, and commands in the hint name this cluster', async t => {
  save({ mark: 'texts', cents: 'string' })
  const [refusal] = await dev.prints(/HIVE_KIND_IN_USE[\s\S]*waiting for the next save/)
  t.match(refusal, `hivemind --data-dir ${dev.dataDir} `)
  t.notMatch(refusal, /hivemind [a-z]/)
  await dev.type('resource change account/main -d {}')
  save({ mark: 'texts', cents: 'string' })
  await dev.prints(/ledger: texts three main/)
  await dev.type('resource change account/main -d {"cents":"1"}')
})

t.test('a field that a save drops from the kind keeps its value', async t => {
  const withoutFields = 'additionalProperties: false, properties: {}'
  desk.save('ledger/index.ts', code({ mark: 'dropped' }).replace(/properties: \{ cents.*? \} \}/, withoutFields))
  await dev.prints(/ledger: dropped three main/)
  t.match((await dev.type('resource show account/main --json')).stdout, /"cents": "1"/)
})

t.test('a setting that was set outlasts a reload, and one that was not follows its default', async t => {
  await dev.type('role update ledger --set owner=bob')
  save({ mark: 'dollars', cents: 'string', settings: 'unit: z.string().default("USD")' })
  t.equal((await dev.prints(/ledger: dollars three main (.*)\n/))[1], '{"owner":"bob","unit":"USD"}')
})

t.test('a renamed role replaces the old one', async t => {
  save({ mark: 'renamed', cents: 'string', name: 'books' })
  await dev.prints(/books 1\.0\.0 has reconciled/)
  t.notMatch((await dev.type('role list')).stdout, /ledger/)
})

t.test('role dev refuses another cluster, and a directory without a role', async t => {
  const env = { HOME: desk.home }
  const elsewhere = await run(['role', 'dev', join(desk.home, 'ledger'), '--data-dir', real], undefined, { env })
  t.match(elsewhere, { code: 2, stderr: /a cluster of its own/ })
  t.match(await run(['role', 'dev', real], undefined, { env }), { code: 2, stderr: /not a directory with index\.ts/ })
})
