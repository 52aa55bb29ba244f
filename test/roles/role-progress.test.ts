/**
 * Goal: a role that hangs, loops or keeps failing is noticed, restarted or moved, and admins can restart and move one.
 * Method: a voter and a member. The faults that take a minute to show begin first, and are checked last.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { Site, until } from '../rig/index.ts'

const site = new Site({ t })
const shown = async (name: string, on = 'a') =>
  (await site.node(on).client.call('role-show', { params: { name } })).item
const holders = async (name: string): Promise<string> => (await shown(name)).holding.map(one => one.name).join()

async function enable(name: string, options: string, code: string): Promise<void> {
  const path = site.path(`${name}.ts`)
  writeFileSync(
    path,
    `import { existsSync } from 'node:fs'
    import { setTimeout as pause } from 'node:timers/promises'
    import { defineRole } from '@hivemind/role'
    import { z } from 'zod'
    const has = fault => existsSync('${site.directory}/' + fault)
    const never = new Promise(() => {})
    export const role = defineRole({
      name: '${name}', version: '1.0.0', holders: 'every', config: z.object({}), select: state => state.resources,
      ${code}
    })`
  )
  await site.a.run(`role enable ${path} ${options}`)
}

t.before(async () => {
  await site.init('a')
  await site.join('b', 'a')
  for (const name of ['silence', 'crash-on-a']) site.write(name, '')
  await enable(
    'older',
    '--on b --detach',
    `reconcile: () => has('silence') ? never : undefined,
    every: { chatter: { ms: 500, run: ({ report }) => report('all is well') } }`
  )
  await enable(
    'echo',
    '--on b --detach',
    `watches: { resources: ['note'] }, proposes: { resources: ['note'] },
    async reconcile (notes, { resources }) { await pause(200); await resources.create('note', 'n' + notes.length, {}) }`
  )
  await enable(
    'slow',
    '--on a --detach',
    `stallMs: 10_000,
    async reconcile (_, { progress, signal }) { for (; !signal.aborted; progress()) await pause(500) }`
  )
  await enable(
    'limited',
    '--on a --detach',
    `stallMs: 5_000,
    async reconcile () { if (!existsSync('hung')) await import('node:fs').then(fs => fs.mkdirSync('hung') ?? never) }`
  )
})

t.test('a role with one holder leaves the node on which it crashes', async t => {
  await enable(
    'single',
    '--detach',
    "holders: 'one', reconcile (_, { self }) { if (has('crash-on-' + self.name)) process.exit(3) }"
  )
  await until('its work on b', async () => (await shown('single', 'b')).here?.state === 'ready')
  t.match(
    (await site.a.try('log search --object single --json')).stdout,
    'a keeps failing to run the role; b takes over'
  )
})

t.test('role move fails if the role does not work on the new node', async t => {
  t.match(await site.a.try('role move single a'), { code: 10, stderr: /single (is not ready|did not stay) on a/ })
  await until('its return', async () => (await holders('single')) === 'b')
})

t.test('role move returns when the role is ready on the new node, and can be repeated', async t => {
  rmSync(site.path('crash-on-a'))
  await site.a.run('role move single a --reason repaired')
  const { here } = await shown('single')
  t.strictSame([here?.state, (await shown('single', 'b')).here], ['ready', null])
  t.match((await site.a.try('log search --object single --actor account --json')).stdout, '"repaired"')
  await site.a.run('role move single a')
  t.equal((await shown('single')).here?.fence, here?.fence)
})

t.test('wrong commands, and those of a node that does not vote, change nothing', async t => {
  for (const [line, on, error] of [
    ['role move older a', 'a', 'runs on all of its nodes'],
    ['role move single z', 'a', 'HIVE_NOT_FOUND'],
    ['role move single b --from b', 'a', 'b does not hold role single'],
    ['role restart none', 'a', 'HIVE_NOT_FOUND'],
    ['role restart single --on b', 'a', 'b does not hold role single'],
    ['role move single b', 'b', 'HIVE_WRITE_DENIED'],
    ['role restart single', 'b', 'HIVE_WRITE_DENIED']
  ] as const)
    t.match((await site.node(on).try(line)).stderr, error, line)
  t.equal(await holders('single'), 'a')
})

t.test('role restart returns when a new process is ready', async t => {
  const before = (await shown('single')).here
  await site.a.run('role restart single')
  const { here } = await shown('single')
  t.strictSame([here?.state, here?.crashes, here?.pid === before?.pid], ['ready', 0, false])
})

t.test('a role that hangs is restarted after its limit', async t => {
  await until('its second process', async () => (await shown('limited')).here?.state === 'ready')
  t.equal((await shown('limited')).here?.lastEnd, 'its reconcile has made no progress for over 5 s')
})

t.test('a hang without a limit and a loop are only reported, and long work is left alone', async t => {
  for (const cause of ['role older hangs: its reconcile has made no progress', 'role echo writes to the log in a loop'])
    await until(cause, async () => JSON.stringify(await site.a.client.call('problem-list')).includes(cause))
  t.hasStrict((await shown('older', 'b')).here, { state: 'failing', stalled: true, lastEnd: '' })
  t.hasStrict((await shown('slow')).here, { state: 'working', stalled: false, lastEnd: '' })
  t.match((await site.a.try('log search --actor role:echo@b --json')).stdout, '"note"')
})

t.test('role restart ends a hang on another node, which audits it', async t => {
  rmSync(site.path('silence'))
  await site.a.run('role restart older --on b --reason stuck')
  t.hasStrict((await shown('older', 'b')).here, { state: 'ready', problem: '' })
  const audited = readFileSync(join(site.b.dataDir, 'audit.log'), 'utf8')
  t.match(audited, /"event":"role-restarted","actor":"account:\w+","from":"a","object":"older","reason":"stuck"/)
})
