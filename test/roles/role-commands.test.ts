/**
 * Goal: commands of a team's role behave like those of the core, and `role enable` and `role update --set` tell the
 * truth. Method: a voter `a`, and a member `b` that holds the role.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { ran } from '../../packages/node/cli/test/running.ts'
import { Site } from '../rig/index.ts'

const site = new Site()
const directory = mkdtempSync(join(tmpdir(), 'hm-role-commands-'))
t.teardown(async () => {
  await site.stop()
  rmSync(directory, { recursive: true })
})

function write(name: string, body: string): string {
  const path = join(directory, `${name}.ts`)
  writeFileSync(
    path,
    `import { defineAsk, defineRole, notFound } from '@hivemind/role'
  import { z } from 'zod'
  export const role = defineRole({ name: '${name}', version: '1.0.0', holders: 'every', ${body} })`
  )
  return path
}
const POOL = `
  config: z.object({ depth: z.int().default(1), title: z.string().default(''), idleSeconds: z.int().default(9) }),
  watches: { resources: ['basin'] }, proposes: { resources: ['basin'] },
  select: ({ resources }) => resources.map(({ name, definition }) => ({ name, ...definition })),
  reconcile () {},
  asks: {
    add: defineAsk(
      z.object({ name: z.string(), fillSeconds: z.int().default(1) }),
      async ({ name, ...definition }, { resources }) =>
        ({ name, ...(await resources.create('basin', name, { definition })).definition }),
      { dryRun: true }
    ),
    drain: defineAsk(z.object({}), async function * (_input, { resources }) {
      await resources.create('basin', 'drain')
      yield 'drained'
    }),
    list: defineAsk(z.object({}), (_input, { view, isHolder }) =>
      view.map(one => ({ ...one, level: isHolder ? 3 : null })), { fromLog: true }),
    show: defineAsk(z.object({ name: z.string() }), async ({ name }, { resources }) => {
      const row = await resources.find('basin', name)
      if (row === null) throw notFound('there is no basin ' + name)
      return { name, definition: row.definition }
    }, { fromLog: true }),
    level: defineAsk(z.object({}), () => 3, { reads: true })
  },
  commands: {
    add: { about: 'Add a basin.', arguments: ['name'], columns: ['name', 'fillSeconds'] },
    drain: { about: 'Drain them.', format: 'fields' },
    list: { about: 'List basins.', columns: ['name', 'level'] },
    show: { about: 'Show a basin.', arguments: ['name'] },
    level: { about: 'Measure the level.' }
  }`

const json = async (...words: readonly string[]) => await site.a.json(words)

t.before(async () => {
  await site.init('a')
  await site.join('b', 'a')
})

t.test('role enable returns when the role is ready', async t => {
  t.match(await site.a.try('role enable', write('pool', POOL), '--on', 'b', '--set', 'depth=2'), {
    code: 0,
    stderr: /pool is ready on b/
  })
  t.equal(await site.a.run('pool level --on b'), '3\n')
})

t.test('a write prints its position, and the log has its reason', async t => {
  t.match(
    await site.a.run('pool add north --fill 2m'),
    /^NAME +FILLSECONDS\nnorth +120\nindex \d+ +term \d+ +epoch \d+ +txid \w+\n$/
  )
  const { item } = await json('pool', 'add', 'south', '--fillSeconds', '5', '--reason', 'it is hot')
  t.match(item, { name: 'south', fillSeconds: 5 })
  t.match((await json('log', 'show', String(item.index))).item, { txid: item.txid, reason: 'it is hot' })
})

t.test('a value that the role refuses is named by its option', async t => {
  t.match(await site.a.try('pool add east --fill 1.5s'), {
    code: 2,
    stderr: /--fill: .*expected int.* \(in s\)/
  })
})

t.test('a dry run checks and writes nothing, and only where the ask declares it', async t => {
  t.match(await site.a.run('pool add west --dry-run'), /west +1\nvalid \(dry run: nothing was changed\)/)
  t.match(await site.a.try('pool add north --dry-run'), { stderr: /HIVE_KEY_TAKEN/ })
  t.match(await site.a.try('pool drain --dry-run'), { code: 2, stderr: /cannot be tried with --dry-run/ })
  t.match(await site.a.try('role ask pool drain --dry-run'), {
    code: 2,
    stderr: /cannot be tried with --dry-run/
  })
  t.same(
    (await json('resource', 'list', 'basin')).items.map(({ name }: { name: string }) => name),
    ['north', 'south']
  )
})

t.test('lists have items, show prints text, and what is not found exits with 5', async t => {
  const { item, items } = await json('pool', 'list')
  t.equal(items.length, 2)
  t.same(item, items)
  t.same(
    (await site.a.run('pool ls -o ndjson'))
      .trim()
      .split('\n')
      .map(line => JSON.parse(line)),
    items
  )
  t.equal(await site.a.run('pool show north'), 'name  north\n\ndefinition\n  fillSeconds  120\n')
  t.match(await site.a.try('pool show east'), { code: 5, stderr: /HIVE_ROLE_DECLINED: there is no basin east/ })
  t.match(await site.a.run('pool drain'), /^drained\nindex \d+/)
})

t.test('the team keeps its word, and ours has a second spelling', async t => {
  t.match(await site.a.run('pool add --help'), /Add a basin/)
  t.match(await site.a.try('hive:pool list'), { code: 2, stderr: /needs the role fleet/ })
  t.match(await site.a.run('help pool'), /\n {2}list +List basins.*\n {2}hive:pool list /s)
})

t.test('role update changes one setting, and says which others a new --config resets', async t => {
  const settings = async (): Promise<unknown> => (await json('role', 'show', 'pool')).item.config
  await site.a.run('role update pool --set title=007,x --set idleSeconds=5m')
  t.same(await settings(), { depth: 2, title: '007,x', idleSeconds: 300 })
  t.match(await site.a.try('role update pool --set dept=3'), {
    code: 2,
    stderr: /no setting dept; did you mean "depth"/
  })
  await site.a.run('role update pool --set depth=3 --dry-run')
  t.match(await site.a.try('role enable', join(directory, 'pool.ts'), '--reset', '--dry-run'), {
    code: 0,
    stderr: /depth was 2, and would get its default/
  })
  const again = ['role', 'enable', join(directory, 'pool.ts'), '--reset', '--data-dir', site.a.dataDir]
  t.match(await ran(again, { typed: 'no\n' }), { exit: 6, err: /reset these settings of pool.*depth/ })
  await site.a.run('role update pool --unset title')
  t.match(await site.a.try('role update pool --config {"depth":4}'), {
    code: 0,
    stderr: /the setting idleSeconds was 300, and gets its default/
  })
  t.same(await settings(), { depth: 4, title: '', idleSeconds: 9 })
})

t.test('role update changes the nodes alone, and undoes a reset by role enable', async t => {
  const shown = async (): Promise<unknown> => (await json('role', 'show', 'pool')).item
  t.match(await site.a.try('role update pool --on b,x'), { code: 5 })
  t.match(await site.a.try('role update pool -l zone=misspelt'), {
    code: 6,
    stderr: /disable role pool on b/
  })
  t.match(await site.a.try('role update pool --on a --dry-run'), {
    stderr: /would disable role pool on b/
  })
  t.match(await site.a.try('role update pool --on a --set depth=1'), { code: 2 })
  await site.a.run('node tag b pool=yes')
  await site.a.run('role update pool -l pool=yes')
  t.match(await shown(), { selector: 'pool=yes', holding: { length: 1, 0: { name: 'b' } }, config: { depth: 4 } })
  await site.a.run('role update pool --on a,b')
  t.notMatch(await shown(), { selector: 'pool=yes' })
  t.match(await shown(), { members: ['a', 'b'], config: { depth: 4 } })
  t.match(await site.a.try('role enable', join(directory, 'pool.ts'), '--on', 'a,b', '--reset'), {
    code: 0,
    stderr: /the setting depth was 4, and gets its default/
  })
  await site.a.run('role update pool --on b --detach --yes')
  await site.a.run('role update pool --rollback')
  t.match(await shown(), { members: ['b'], config: { depth: 4 } })
})

t.test('on a terminal, commands say what they lose before they do it', async t => {
  const refused = async (...words: readonly string[]): Promise<unknown> =>
    await ran([...words, '--data-dir', site.a.dataDir], { typed: 'no\n' })
  t.match(await refused('role', 'disable', 'pool'), { exit: 6, err: /disable role pool on all nodes\./ })
  t.match(await refused('secret', 'remove', 'token'), { exit: 6, err: /cannot be shown or recovered/ })
})

t.test('a command that replaces a list says what has dropped out', async t => {
  await site.a.run('auth provider https://127.0.0.1:1 --groups admins=admin')
  t.match(await site.a.try('auth provider https://127.0.0.1:1 --groups ops=operator'), {
    code: 0,
    stderr: /cannot sign in any more: admins=admin/
  })
})

t.test('role enable says why a role is not ready, and which packages it lacks', async t => {
  const broken = write(
    'pump',
    `config: z.object({}), select: () => 0, systemPackages: { pumpd: 'no-such-pumpd', dash: 'sh' },
    reconcile () { throw new Error('the pump is missing') }`
  )
  t.match(await site.a.try('role enable', broken, '-l', 'wet'), { code: 0, stderr: /no node can run pump yet/ })
  t.match(await site.a.try('role enable', broken, '-l', ''), {
    code: 10,
    stderr: /pump is not ready on a, b: the pump is missing.*missing on a, b; run there: apt-get install pumpd\n/s
  })
  await site.a.run('role disable pump --yes')
  const idle = write(
    'tap',
    `config: z.object({}), select: () => 0, ready: () => false,
    reconcile (_view, { report }) { report('it has no basin') }`
  )
  t.match(await site.a.try('role enable', idle, '--on', 'a'), { code: 0, stderr: /not ready on a: it has no basin/ })
})

t.test('what only reads the log works while the holder is frozen or gone', async t => {
  site.b.freeze()
  const expected = { code: 0, stdout: /north +-\n/, stderr: /the role pool does not answer; showing data from the log/ }
  t.match(await site.a.try('pool list'), expected)
  await site.b.kill()
  await site.a.kill() // It forgets the commands of the role.
  await site.a.start()
  t.match(await site.a.try('pool list'), expected)
  t.match(await json('pool', 'list'), { fromLog: true })
  t.match(await site.a.try('pool show east'), { code: 5, stderr: /there is no basin east/ })
  t.match(await site.a.try('pool level --timeout 2s'), { stderr: /HIVE_ROLE_ELSEWHERE/ })
})
