/**
 * Goal: the processes of a cluster stop, start, are reset and are removed with one command, in the order of their
 * roles, and what is not done is never reported as done. Method: two real agents, and two roles whose processes note
 * their starts and ends in one file.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { Fleet, expectOk as ok, until } from '../support/fleet.ts'

const fleet = new Fleet()
t.teardown(async () => {
  for (const name of fleet.agents.keys()) await fleet.run(name, ['agent', 'stop', '--processes'])
  await fleet.stop()
})

const pathOf = (name: string): string => join(fleet.directory, name)
const onA = async (line: string) => await fleet.run('a', line.split(' '))

/** A process of the role fails at once while the file `ROLE.broken` exists. */
function role(name: string, capabilities: string, more = ''): string {
  const note = (word: string): string => `echo ${word} ${name} >> ${pathOf('notes')}`
  const script =
    `test -e ${pathOf(`${name}.broken`)} && exit 3; trap "${note('stop')}; exit" TERM; ${note('start')}; ` +
    'while :; do sleep 1; done'
  writeFileSync(
    pathOf(`${name}.ts`),
    `import { defineRole } from '@hivemind/role'
  import { z } from 'zod'
  export const role = defineRole({
    name: '${name}', version: '1.0.0', holders: 'every', ${capabilities},
    config: z.object({}), select: () => 0, reconcile () {},
    processes: { ${name}: { command: ['/bin/sh', '-c', ${JSON.stringify(script)}], restarts: 0 }, ${more} }
  })`
  )
  return pathOf(`${name}.ts`)
}

function takeNotes(): readonly string[] {
  const notes = readFileSync(pathOf('notes'), 'utf8').trim().split('\n')
  writeFileSync(pathOf('notes'), '')
  return notes
}

/** The exit code, and the result for each process. */
async function results(line: string): Promise<Record<string, unknown>> {
  const { code, stdout, stderr } = await onA(`${line} -o json`)
  const { items, complete } = JSON.parse(stdout || '{}') as { items?: Array<Record<string, string>>; complete: boolean }
  if (items === undefined || complete !== (code === 0)) throw new Error(`${line}: exit ${code}\n${stdout}${stderr}`)
  return { code, ...Object.fromEntries(items.map(({ name, result, state }) => [name, `${result} ${state}`])) }
}

t.before(async () => {
  await fleet.init('a')
  await fleet.join('b', 'a')
  const watched = `backup: { managed: false, check: { type: 'pid-file', path: '${pathOf('backup.pid')}' } }`
  ok(await onA(`role enable ${role('store', 'performs: ["store/1"]')} --timeout 60s`))
  ok(await onA(`role enable ${role('app', 'requires: ["store/1"]', watched)} --timeout 60s`))
  writeFileSync(pathOf('backup.pid'), String(process.pid))
  for (const line of ['store --on a', 'app --on a --template app', 'app --on b']) ok(await onA(`process add ${line}`))
})

t.test('a command that is unclear or not confirmed changes nothing', async t => {
  const refusals = [
    ['process stop', 2, /NAME is missing/],
    ['process stop a.app-1 --all', 2, /exclude each other/],
    ['process stop --on b', 2, /need --all/],
    ['process stop --all --yes --selector=', 2, /empty filter/],
    ['process stop --all --yes --role ap', 5, /HIVE_NOT_FOUND/],
    ['process stop --all', 6, /--yes to stop 3 processes/],
    ['process remove --all --yes', 2, /requires --on NODE/],
    ['process remove --all --on b --yes', 6, /b\.backup-1 is unmanaged and ONLINE/]
  ] as const
  const { client } = fleet.agent('a')
  for (const [line, code, stderr] of refusals) t.match(await onA(line), { code, stderr }, line)
  t.match(
    ok(await onA('process stop --all --dry-run')).stdout,
    /b\.app-1 .* planned.*\na\.store-1 .* planned.*dry run/s
  )
  t.same(
    (await client.call('process-list')).items.filter(({ wanted }) => wanted === 'offline'),
    []
  )
})

t.test('all stop and start in the order of their roles, except one that was stopped before', async t => {
  ok(await onA('process stop a.app-1'))
  takeNotes()
  t.same(await results('process stop --all --yes --reason power'), {
    code: 0,
    'a.app-1': 'unchanged OFFLINE',
    'b.app-1': 'done OFFLINE',
    'a.store-1': 'done OFFLINE',
    'b.backup-1': 'skipped ONLINE'
  })
  t.same(takeNotes(), ['stop app', 'stop store'])
  t.match(ok(await onA('process start --all')).stdout, /a\.app-1 +a +OFFLINE +skipped +stopped by .*--stopped/)
  t.same(takeNotes(), ['start store', 'start app'])
  t.same(await results('process start --all --stopped --on a'), {
    code: 0,
    'a.app-1': 'done ONLINE',
    'a.store-1': 'unchanged ONLINE'
  })
})

t.test('a failed process holds back those that need it, and is reset without a start', async t => {
  ok(await onA('process stop --all --yes --on a'))
  writeFileSync(pathOf('store.broken'), '')
  t.same(await results('process start --all --on a'), {
    code: 10,
    'a.store-1': 'failed FAILED',
    'a.app-1': 'blocked OFFLINE'
  })
  rmSync(pathOf('store.broken'))
  t.same(await results('process reset --all'), { code: 0, 'a.store-1': 'done OFFLINE' })
  t.match((await fleet.agent('a').client.call('process-show', { params: { name: 'a.store-1' } })).item, {
    ends: 0,
    problem: /^$/,
    wanted: 'offline'
  })
  t.same(await results('process reset b.app-1'), { code: 0, 'b.app-1': 'unchanged ONLINE' })
})

t.test('an unreachable node makes the result incomplete, each time, until it is back', async t => {
  ok(await fleet.run('b', ['agent', 'stop']))
  await until(
    'b to be unreachable by the log',
    async () =>
      (await fleet.agent('a').client.call('member-why', { params: { name: 'b' } })).item.failure?.returned === null
  )
  for (const time of ['first', 'second'])
    t.match(await results('process stop --all --yes'), { code: 10, 'b.app-1': 'pending UNKNOWN' }, time)
  t.match(await onA('node stop b --wait 1ms'), { code: 8, stderr: /b\.app-1 is still UNKNOWN/ })
  t.match(await results('process reset --all'), { code: 10, 'b.app-1': 'blocked UNKNOWN' })
  t.match(await onA('process remove --all --on b --yes'), { code: 6, stderr: /b cannot be reached/ })
  await fleet.start('b')
  await until('b to be back', async () => (await fleet.agent('a').client.status()).members.unreachable === 0)
  t.match(await results('process stop --all'), { code: 0, 'b.app-1': /OFFLINE/ })
})

t.test('all processes of a node are stopped and removed, and the node stays', async t => {
  const { client } = fleet.agent('a')
  ok(await onA('process start --all --stopped'))
  takeNotes()
  t.same(await results('process remove --all --on a --yes'), {
    code: 0,
    'a.app-1': 'done OFFLINE',
    'a.store-1': 'done OFFLINE'
  })
  t.same(takeNotes(), ['stop app', 'stop store'])
  t.same(await results('process remove --all --on b --yes --force --reason sold'), {
    code: 0,
    'b.app-1': 'done OFFLINE',
    'b.backup-1': 'done ONLINE'
  })
  t.same((await client.call('process-list')).items, [])
  t.same(
    (await client.members()).map(({ name, draining = false }) => [name, draining]),
    [
      ['a', false],
      ['b', false]
    ]
  )
})
