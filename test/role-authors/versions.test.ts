/**
 * Goal: a team's role goes through three versions and a rollback, and no value or event is lost. Method: two nodes hold
 * a role whose field `port` turns from a text into the number `httpPort`, while a client appends events all the time.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { order, typeAt } from '../rig/fixtures/roles/ledger.ts'
import { expectOk, Site, until } from '../rig/index.ts'

const site = new Site({ t })
const NODES = ['a', 'b']

interface Parts {
  readonly fields: string
  readonly settings: string
  readonly change?: string
  readonly more?: string
}

/** Each node writes the definitions that it sees, and keeps the numbers of the events with its position. */
function version(number: string, { fields, settings, change = 'null', more = '' }: Parts): string {
  const folder = site.path(`sites-${number}`)
  mkdirSync(folder)
  writeFileSync(
    join(folder, 'index.ts'),
    `import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { defineKind, defineRole } from '@hivemind/role'
import { z } from 'zod'
const SITE = defineKind('site', { ${fields} })
const OWNER = defineKind('owner', { mail: z.string() })
const stored = () => existsSync('orders') ? JSON.parse(readFileSync('orders')) : { position: null, numbers: [] }
function save (name, value) {
  writeFileSync(name + '.new', JSON.stringify(value))
  renameSync(name + '.new', name)
}
export const role = defineRole({
  name: 'sites', version: '${number}', holders: 'every', config: z.object({ ${settings} }),
  kinds: [SITE], watches: { resources: [SITE, OWNER] }, proposes: { resources: [SITE] },
  select: ({ resources }) => resources.filter(({ kind }) => kind === 'site'),
  async reconcile (sites, { resources }) {
    for (const site of sites) await resources.of(SITE).change(site, ({ definition }) => ${change})
    save('view', Object.fromEntries(sites.map(({ name, definition }) => [name, definition])))
  },
  consumes: {
    orders: {
      events: { 'shop.ordered': z.int() },
      resume: () => stored().position,
      apply: events => save('orders', {
        position: events.at(-1).position, numbers: [...stored().numbers, ...events.map(({ payload }) => payload)]
      })
    },
    ${more}
  }
})`
  )
  return folder
}

const HTTP_PORT = 'httpPort: z.int().optional(), verifyTls: z.boolean().default(true)'
const first = version('1.0.0', {
  fields: 'port: z.string()',
  settings: 'level: z.int().default(1)',
  more: `refunds: { events: { 'shop.refunded': z.int() }, apply () {} }`
})
const retyped = version('1.1.0', { fields: 'port: z.int()', settings: '' })
const second = version('2.0.0', {
  fields: `port: z.string().optional(), ${HTTP_PORT}`,
  settings: 'depth: z.int().default(1)',
  change: `definition.httpPort === undefined && definition.port !== '0'
    ? { definition: { ...definition, httpPort: Number(definition.port) } } : null`
})
const third = version('3.0.0', {
  fields: `${HTTP_PORT}, owner: z.string().optional()`,
  settings: 'depth: z.int().default(1)',
  change: `definition.owner === undefined ? { definition: { ...definition, owner: 'ann' } } : null`
})

const hivemind = async (line: string) => await typeAt(site, 'a', line)
const must = async (line: string): Promise<string> => expectOk(await hivemind(line)).stderr
const definitionOf = async (name: string): Promise<unknown> =>
  (await site.a.client.call('resource-show', { params: { name } })).item.definition

function fileOf(node: string, name: string) {
  const path = join(site.node(node).dataDir, 'roles', 'sites', name)
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : {}
}
const views = (): unknown[] => NODES.map(node => fileOf(node, 'view'))

const numbers: number[] = []

/** Type a command, and append events until it has ended. */
async function amidEvents(line: string): Promise<string> {
  let isRunning = true
  const typed = must(line).finally(() => {
    isRunning = false
  })
  const appending = async (): Promise<void> => {
    while (isRunning) await order(site, 'b', numbers.push(numbers.length + 1))
  }
  return (await Promise.all([typed, appending()]))[0]
}

t.test('version 1 gets the resources that fit its kinds', async t => {
  await site.init('a')
  await site.join('b', 'a')
  await must('resource create owner bob -d {"mail":7}')
  t.match(await hivemind(`role enable ${first} --set level=5`), {
    code: 10,
    stderr: 'owner/bob cannot be read (mail: '
  })
  await must('resource change owner/bob -d {"mail":"bob@shop.test"}')
  await until('the role to recover', async () =>
    (await site.a.client.call('role-nodes', { params: { name: 'sites' } })).items.every(
      ({ here }) => here?.state === 'ready'
    )
  )
  t.match(await hivemind('resource create owner eve -d {}'), { code: 6, stderr: 'sites: mail: ' })
  t.match(await hivemind('resource create site wrong -d {"port":"80","typo":1}'), {
    code: 2,
    stderr: 'definition.typo'
  })
  await must('resource create site shop -d {"port":"8081"}')
  await must('resource create site idle -d {"port":"0"}')
  t.strictSame(
    views(),
    NODES.map(() => ({ shop: { port: '8081' }, idle: { port: '0' } }))
  )
})

t.test('a change of the type is refused with the steps that work', async t => {
  t.match(await hivemind(`role update sites ${retyped}`), {
    code: 6,
    stderr: /HIVE_KIND_IN_USE.*Add: .*Copy: .*Retire: /s
  })
})

t.test('version 2 says first what is lost, reads its default, and copies the values', async t => {
  const lost = /drops the setting level=5/
  const update = `role update sites ${second} --accept skips:sites/refunds`
  t.match(await must(`${update} --dry-run`), lost)
  t.match(await amidEvents(`${update} --set depth=5`), lost)
  const shop = { port: '8081', httpPort: 8081, verifyTls: true }
  t.strictSame(
    views(),
    NODES.map(() => ({ shop, idle: { port: '0', verifyTls: true } }))
  )
  t.strictSame(await definitionOf('idle'), { port: '0' }, 'a resource that nobody has written is stored as before')
})

t.test('version 3 retires the field, and its writes keep the values', async t => {
  t.notMatch(await amidEvents(`role update sites ${third}`), /warning: this/)
  const shop = { httpPort: 8081, verifyTls: true, owner: 'ann' }
  t.strictSame(
    views(),
    NODES.map(() => ({ shop, idle: { verifyTls: true, owner: 'ann' } }))
  )
  t.strictSame(await definitionOf('shop'), { ...shop, port: '8081' })
  const { item } = await site.a.client.call('role-describe', { params: { name: 'sites' }, body: {} })
  t.strictSame(item.differs, [], 'the kept field does not make the code look changed')
})

t.test('the rollback finds its field and its setting, and keeps the field of version 3', async t => {
  t.match(await amidEvents('role update sites --rollback'), /sites runs version 2\.0\.0 on 2 nodes/)
  const shop = { port: '8081', httpPort: 8081, verifyTls: true }
  t.strictSame(
    views(),
    NODES.map(() => ({ shop, idle: { port: '0', verifyTls: true } }))
  )
  t.strictSame(await definitionOf('shop'), { ...shop, owner: 'ann' })
  const { item } = await site.a.client.call('role-show', { params: { name: 'sites' } })
  t.strictSame(item.config, { depth: 5 })
})

t.test('each node has applied every event once, in order', async t => {
  for (const node of NODES) {
    await until(`the last event on ${node}`, () => fileOf(node, 'orders').numbers?.at(-1) === numbers.length)
    t.strictSame(fileOf(node, 'orders').numbers, numbers)
  }
})

t.test('after an aborted update, the nodes of the role can change although a resource has a newer field', async t => {
  const broken = version('4.0.0', {
    fields: `${HTTP_PORT}, tier: z.int().optional()`,
    settings: 'depth: z.int().default(1)',
    change: 'process.exit(1)'
  })
  t.equal((await hivemind(`role update sites ${broken}`)).code, 10)
  await must('resource create site new -d {"httpPort":1,"tier":2}')
  await must('role update sites --abort')
  await must('role update sites --on a --yes')
  t.strictSame(await definitionOf('new'), { httpPort: 1, tier: 2, verifyTls: true })
})
