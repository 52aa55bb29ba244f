/**
 * Goal: the processes of a cluster stop, start, and are reset, updated and removed with one command, in the order of
 * their roles, and what is not done is never reported as done. Method: two real agents, and roles whose processes note
 * their starts and ends in one file.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { expectOk as ok, Site, startCommand, until } from '../rig/index.ts'

const site = new Site({ t })
t.teardown(async () => await site.stopProcesses())

/** A process of the role fails at once while the file `ROLE.broken` exists. */
function role(name: string, capabilities: string, more = ''): string {
  const note = (word: string): string => `echo ${word} ${name} >> ${site.path('notes')}`
  const script =
    `test -e ${site.path(`${name}.broken`)} && exit 3; trap "${note('stop')}; exit" TERM; ${note('start')}; ` +
    'while :; do sleep 1; done'
  writeFileSync(
    site.path(`${name}.ts`),
    `import { defineRole } from '@hivemind/role'
  import { z } from 'zod'
  export const role = defineRole({
    name: '${name}', version: '1.0.0', holders: 'every', ${capabilities},
    config: z.object({}), select: () => 0, reconcile () {},
    processes: { ${name}: { command: ['/bin/sh', '-c', ${JSON.stringify(script)}], restarts: 0 }, ${more} }
  })`
  )
  return site.path(`${name}.ts`)
}

function takeNotes(): readonly string[] {
  const notes = readFileSync(site.path('notes'), 'utf8').trim().split('\n')
  site.write('notes', '')
  return notes
}

/** The exit code, and the result for each process. */
async function results(line: string): Promise<Record<string, unknown>> {
  const { code, stdout, stderr } = await site.a.try(`${line} -o json`)
  const { items, complete } = JSON.parse(stdout || '{}') as { items?: Array<Record<string, string>>; complete: boolean }
  if (items === undefined || complete !== (code === 0)) throw new Error(`${line}: exit ${code}\n${stdout}${stderr}`)
  return { code, ...Object.fromEntries(items.map(({ name, result, state }) => [name, `${result} ${state}`])) }
}

t.before(async () => {
  await site.init('a')
  await site.join('b', 'a')
  const watched = `backup: { managed: false, check: { type: 'pid-file', path: '${site.path('backup.pid')}' } }`
  ok(await site.a.try(`role enable ${role('store', 'performs: ["store/1"]')} --timeout 60s`))
  ok(await site.a.try(`role enable ${role('app', 'requires: ["store/1"]', watched)} --timeout 60s`))
  site.write('backup.pid', String(process.pid))
  for (const line of ['store --on a', 'app --on a --template app', 'app --on b'])
    ok(await site.a.try(`process add ${line}`))
})

t.test('a command that is unclear or not confirmed changes nothing', async t => {
  const refusals = [
    ['process stop', 2, /NAME is missing/],
    ['process stop a.app-1 --all', 2, /cannot be used together/],
    ['process stop --on b', 2, /need --all/],
    ['process stop --all --yes --selector=', 2, /empty filter/],
    ['process stop --all --yes --role ap', 5, /HIVE_NOT_FOUND/],
    ['process stop --all', 6, /--yes to stop 3 processes/],
    ['process remove --all --yes', 2, /requires --on NODE/],
    ['process remove --all --on b --yes', 6, /b\.backup-1 is unmanaged and ONLINE/]
  ] as const
  const { client } = site.a
  for (const [line, code, stderr] of refusals) t.match(await site.a.try(line), { code, stderr }, line)
  t.match(
    ok(await site.a.try('process stop --all --dry-run')).stdout,
    /b\.app-1 .* planned.*\na\.store-1 .* planned.*dry run/s
  )
  t.same(
    (await client.call('process-list')).items.filter(({ wanted }) => wanted === 'offline'),
    []
  )
})

t.test('all stop and start in the order of their roles, except one that was stopped before', async t => {
  ok(await site.a.try('process stop a.app-1'))
  takeNotes()
  t.same(await results('process stop --all --yes --reason power'), {
    code: 0,
    'a.app-1': 'unchanged OFFLINE',
    'b.app-1': 'done OFFLINE',
    'a.store-1': 'done OFFLINE',
    'b.backup-1': 'skipped ONLINE'
  })
  t.same(takeNotes(), ['stop app', 'stop store'])
  t.match(ok(await site.a.try('process start --all')).stdout, /a\.app-1 +a +OFFLINE +skipped +stopped by .*--stopped/)
  t.same(takeNotes(), ['start store', 'start app'])
  t.same(await results('process start --all --stopped --on a'), {
    code: 0,
    'a.app-1': 'done ONLINE',
    'a.store-1': 'unchanged ONLINE'
  })
})

t.test('a failed process holds back those that need it, and is reset without a start', async t => {
  ok(await site.a.try('process stop --all --yes --on a'))
  site.write('store.broken', '')
  t.same(await results('process start --all --on a'), {
    code: 10,
    'a.store-1': 'failed FAILED',
    'a.app-1': 'blocked OFFLINE'
  })
  rmSync(site.path('store.broken'))
  t.same(await results('process reset --all'), { code: 0, 'a.store-1': 'done OFFLINE' })
  t.match((await site.a.client.call('process-show', { params: { name: 'a.store-1' } })).item, {
    ends: 0,
    problem: /^$/,
    wanted: 'offline'
  })
  t.same(await results('process reset b.app-1'), { code: 0, 'b.app-1': 'unchanged ONLINE' })
})

t.test('an unreachable node makes the result incomplete, each time, until it is back', async t => {
  ok(await site.b.try('agent stop'))
  await until(
    'b to be unreachable by the log',
    async () => (await site.a.client.call('member-why', { params: { name: 'b' } })).item.failure?.returned === null
  )
  for (const time of ['first', 'second'])
    t.match(await results('process stop --all --yes'), { code: 10, 'b.app-1': 'pending UNKNOWN' }, time)
  t.match(await site.a.try('node stop b --wait 1ms'), { code: 8, stderr: /b\.app-1 is still UNKNOWN/ })
  t.match(await results('process reset --all'), { code: 10, 'b.app-1': 'blocked UNKNOWN' })
  t.match(await site.a.try('process remove --all --on b --yes'), { code: 6, stderr: /b cannot be reached/ })
  await site.b.start()
  await until('b to be back', async () => (await site.a.client.status()).members.unreachable === 0)
  t.match(await results('process stop --all'), { code: 0, 'b.app-1': /OFFLINE/ })
})

t.test('all processes of a node are stopped and removed, and the node stays', async t => {
  const { client } = site.a
  ok(await site.a.try('process start --all --stopped'))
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

/** A role whose `web` processes note their version when they start. Only the first version has the `mail` template. */
function shop(version: number): string {
  const web = {
    opens: ['instances'],
    settings: { release: String(version) },
    command: ['/bin/sh', '-c', `echo {{name}} {{release}} >> ${site.path('notes')}; exec sleep 3600`]
  }
  const processes = { web, ...(version === 1 && { mail: { command: ['/bin/sleep', '3600'] } }) }
  writeFileSync(
    site.path(`shop-${version}.ts`),
    `import { defineRole } from '@hivemind/role'
  import { z } from 'zod'
  export const role = defineRole({
    name: 'shop', version: '${version}.0.0', holders: 'one', config: z.object({}), select: () => 0, reconcile () {},
    processes: ${JSON.stringify(processes)}
  })`
  )
  return site.path(`shop-${version}.ts`)
}
const UPDATE = 'process update --all --role shop --steady 0s'

t.test('processes keep their template until they are updated, and a stopped one stays stopped', async t => {
  ok(await site.a.try(`role enable ${shop(1)} --timeout 60s`))
  for (const line of ['add shop --on a --set instances=2', 'add shop --on b --template web', 'stop a.web-2'])
    ok(await site.a.try(`process ${line}`))
  t.match(
    ok(await site.a.try(`role update shop ${shop(2)} --timeout 60s`)).stderr,
    /outdated template: a\.web-1, a\.web-2, b\.web-1\. Update .*\n.*shop no longer has: a\.mail-1\./
  )
  t.match(ok(await site.a.try('process list')).stdout, /a\.mail-1 .* template removed\na\.web-1 .* template outdated\n/)
  takeNotes()
  ok(await site.a.try('process restart a.web-1'))
  t.match(ok(await site.a.try(`${UPDATE} --dry-run`)).stdout, /a\.web-1 .* planned +setting release: 1 -> 2\n/)
  t.same(takeNotes(), ['a.web-1 1'])
  t.match(await site.a.try('process update a.mail-1'), { code: 5, stderr: /HIVE_PROCESS_TEMPLATE/ })
  t.same(await results(UPDATE), {
    code: 0,
    'a.mail-1': 'skipped ONLINE',
    'a.web-1': 'done ONLINE',
    'a.web-2': 'done OFFLINE',
    'b.web-1': 'done ONLINE'
  })
  t.same(takeNotes(), ['a.web-1 2', 'b.web-1 2'])
  ok(await site.a.try('process start a.web-2'))
  t.same(takeNotes(), ['a.web-2 2'])
})

t.test('an update continues after Ctrl-C, skips an unreachable node, and needs a quorum', async t => {
  ok(await site.a.try(`role update shop ${shop(3)} --timeout 60s`))
  const { child, ended } = startCommand(['process', 'update', '--all', '--steady', '1h', '--data-dir', site.a.dataDir])
  await until('the first process', () => readFileSync(site.path('notes'), 'utf8') !== '')
  child.kill('SIGINT')
  await ended
  t.equal(child.exitCode, 130)
  ok(await site.b.try('agent stop'))
  await until('b to be unreachable', async () => (await site.a.try('process show b.web-1')).stdout.includes('UNKNOWN'))
  t.match(await results(UPDATE), {
    code: 10,
    'a.web-1': 'unchanged ONLINE',
    'a.web-2': 'done ONLINE',
    'b.web-1': 'blocked UNKNOWN'
  })
  t.same(takeNotes(), ['a.web-1 3', 'a.web-2 3'])
  await site.b.start()
  ok(await site.a.try('agent stop'))
  await until('the loss of the quorum', async () => (await site.b.client.status()).degraded)
  t.equal((await site.b.try(UPDATE)).code, 7)
  await site.a.start()
  await until('b to be back', async () => /^state +ONLINE/m.test((await site.a.try('process show b.web-1')).stdout))
  t.match(await results(UPDATE), { code: 0, 'b.web-1': 'done ONLINE' })
  t.same(takeNotes(), ['b.web-1 3'])
})

t.test('an update fails if the role has none of the templates of its processes any more', async t => {
  const renamed = site.path('shop-renamed.ts')
  writeFileSync(renamed, readFileSync(shop(4), 'utf8').replace('"web":', '"site":'))
  ok(await site.a.try(`role update shop ${renamed} --timeout 60s`))
  t.match(await site.a.try(UPDATE), { code: 10, stdout: /shop no longer has its template.*incomplete: 4 blocked/s })
})

t.test('role disable names the processes that it leaves running', async t => {
  const { stderr } = ok(await site.a.try('role disable shop --yes'))
  t.match(stderr, 'leaves these processes running: a.mail-1, a.web-1, a.web-2, b.web-1.')
  const [, command = ''] = /Stop them with: hivemind (.*)/.exec(stderr) ?? []
  t.match(ok(await site.a.try(`${command} --yes`)).stdout, 'stop: 4 done')
})
