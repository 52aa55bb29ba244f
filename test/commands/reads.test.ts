/**
 * Goal: every command that reads works on a node without roles and through a context, and nobody reads more that way
 * than their own rights permit. Method: the voter `a` holds all roles, `b` one of a team, and `c` none. Each reading
 * command of the table must end on `c` as it does on `a`.
 *
 * Roles: all.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { type Ran, ran, ranLite } from '../../packages/node/cli/test/running.ts'
import { freePort, Site, until } from '../rig/index.ts'
import { readingCommands } from './reading-commands.ts'

if (process.getuid?.() !== 0 || !['nginx', 'sshd'].every(name => existsSync(`/usr/sbin/${name}`))) {
  t.pass('', { skip: 'needs root, nginx and sshd' })
  process.exit()
}

const path = (name: string): string => site.path(name)
const site: Site = new Site({ each: node => ({ prefix: ['env', `HIVEMIND_LITE_SOCKET=${path(`${node}.sock`)}`] }) })
t.teardown(async () => {
  await site.stopProcesses()
  await site.stop()
})

/** @param who - `root@c` has no token, `admin@c` is signed in there, and `admin@laptop` has a context for `c` */
async function as(who: string, line: string, stdin = ''): Promise<Ran> {
  const [, node = ''] = who.split('@')
  const env = { HOME: path(who), ...(node !== 'laptop' && { HIVEMIND_DATA_DIR: site.node(node).dataDir }) }
  return await ran(line.trim().split(' '), { env, stdin })
}

async function output(...given: Parameters<typeof as>): Promise<string> {
  const { exit, out, err } = await as(...given)
  if (exit !== 0) throw new Error(`${given[0]}: ${given[1]}: ${err}${out}`)
  return out
}
const onVoter = async (line: string): Promise<string> => await output('root@a', line)

function tarballOf(version: string): string {
  mkdirSync(path('package'), { recursive: true })
  writeFileSync(
    path('package/index.ts'),
    `import { defineAsk, defineRole } from '@hivemind/role'
  import { z } from 'zod'
  const at = needs => defineAsk(z.object({}), (_, { self }) => [{ at: self.name }], { reads: true, local: true, needs })
  export const role = defineRole({
    name: 'gate', version: '${version}', holders: 'every', config: z.object({}), select: () => 0,
    reconcile (_view, { log }) {
      log('info', 'opened', { width: 2, token: 'hidden' })
      console.log('printed')
    },
    processes: { bell: { command: ['/bin/sh', '-c', 'echo rings; exec sleep 600'] } },
    asks: {
      list: at('viewer'), keys: at('operator'), own: at('root'),
      crash: defineAsk(z.object({}), () => { console.error('stuck'); process.exit(3) }, { needs: 'admin' })
    },
    commands: {
      list: { about: 'List.', columns: ['at'] }, keys: { about: 'Keys.', columns: ['at'] }, own: { about: 'Own.' }
    }
  })`
  )
  execFileSync('tar', ['-czf', path('gate.tgz'), '-C', site.directory, 'package'])
  return path('gate.tgz')
}

t.before(async () => {
  await site.init('a')
  await site.join('b', 'a')
  await site.join('c', 'a', ['--token', await site.token(['--role', 'dns'])])
  await output('root@c', `agent https on --listen 127.0.0.1:${await freePort()}`)
  for (const who of ['admin', 'viewer']) {
    await output(`${who}@c`, 'auth login', await onVoter(`access-token create ${who}-c --permission ${who}`))
    const {
      item: { link }
    } = JSON.parse(await output('admin@c', `person add ${who} --permission ${who} --json`))
    await output(`${who}@laptop`, `context add prod ${link}`)
  }
  const listen = async (): Promise<string> => `--set address=127.0.0.1 --set port=${await freePort()}`
  for (const role of [
    'host',
    `dns --set listen=127.0.0.1:${await freePort()}`,
    `nginx ${await listen()}`,
    `ssh-proxy ${await listen()}`,
    'certificates',
    'placement',
    'hivemind-deployer'
  ])
    await onVoter(`role enable ${role} --on a`)
  await onVoter(`role enable ${tarballOf('1.0.0')} --on a,b`)
  await onVoter('process add gate --on b')
  await onVoter('route add shop.test --to redirect:https://www.shop.test')
  writeFileSync(path('hivemind.yaml'), await onVoter('export'))
})

/** The arguments with which a command must succeed. Any other one gets a name that does not exist. */
const argumentsOf = (file: string): Readonly<Record<string, string>> => ({
  'user sessions': '',
  'route stats': '',
  'service list': '',
  'route test': 'http://shop.test/',
  'route show': 'shop.test',
  'process logs': 'b.bell-1',
  'process show': 'b.bell-1',
  'process configuration': 'b.bell-1',
  'node show': 'b',
  'member why': 'b',
  'role show': 'gate',
  'role logs': 'gate',
  'role doctor': 'gate',
  'role facts': 'nginx',
  why: 'b',
  'dns query': 'a.node',
  'log show': '1',
  plan: `-f ${path('hivemind.yaml')}`,
  'backup save': file,
  'debug bundle': file
})

t.test('each reading command ends on a node without roles, and through a context, as on the holder', async t => {
  for (const [at, { name, operands }] of (await readingCommands()).entries()) {
    const unknown = operands
      .filter(({ optional }) => optional !== true)
      .map(one => (one.name === 'FILE' ? path('none') : 'none'))
    const results: Ran[] = []
    for (const who of ['root@a', 'admin@c', 'admin@laptop'])
      results.push(await as(who, `${name} ${argumentsOf(path(`${who}-${at}`))[name] ?? unknown.join(' ')}`))
    const ends = results.map(({ exit, err }) => (exit === 0 ? 'ok' : `${exit} ${/HIVE_\w+/.exec(err)}`))
    const expected = name in argumentsOf('') ? 'ok' : ends[0]
    t.strictSame(ends, [expected, expected, expected], `${name}: ${expected}`, {
      errors: results.map(({ err }) => err)
    })
  }
})

t.test('a table has the rows of all holders, unless this node is one', async t => {
  for (const who of ['root@c', 'viewer@laptop']) t.equal(await output(who, 'gate list'), 'NODE  AT\na     a\nb     b\n')
  t.strictSame(JSON.parse(await output('root@c', 'gate list --json')).items, [
    { node: 'a', at: 'a' },
    { node: 'b', at: 'b' }
  ])
  t.equal(await output('root@b', 'gate list'), 'AT\nb\n')
  t.equal((await as('root@c', 'route test http://shop.test/')).err, '(the answer of a)\n')
})

t.test('a node that does not vote gets from the leader what only that knows', async t => {
  t.equal(JSON.parse(await output('root@c', 'cp peers --json')).items[0].lag, 0)
  t.equal((await site.c.client.call('service-list')).complete, true)
})

t.test('a read of another node has the rights of its caller', async t => {
  const callers = ['root@c', 'viewer@c', 'viewer@laptop', 'admin@c', 'admin@laptop']
  for (const [line, text, expected] of [
    ['gate keys', 'b     b', ['admin@c', 'admin@laptop']],
    ['gate own', '"at"', []],
    ['process logs b.bell-1', 'rings', callers.slice(1)],
    ['role logs gate', 'b: printed', ['admin@c', 'admin@laptop']],
    ['role logs gate --json', 'opened', ['admin@c', 'admin@laptop']]
  ] as const) {
    const readers: string[] = []
    for (const who of callers) if ((await as(who, line)).out.includes(text)) readers.push(who)
    t.strictSame(readers, expected, line)
  }
  t.equal((await as('viewer@laptop', 'role doctor gate')).exit, 0)
})

t.test('nodes show the roles that they hold, also to an account without rights', async t => {
  const { items } = await site.c.client.call('member-list')
  t.strictSame(
    items.slice(1).map(({ name, role, roles }) => [name, role, roles]),
    [
      ['b', '', ['gate']],
      ['c', 'dns', []]
    ]
  )
  t.match(await onVoter('node list'), /^b +up +member +gate .*\nc +up +member +- /m)
  t.match(await onVoter('node show c'), /^roles +-\nlabel +dns$/m)
  const env = { HIVEMIND_LITE_SOCKET: path('c.sock'), HIVEMIND_DATA_DIR: path('none') }
  t.match((await ranLite(['nodes'], { env })).out, /^b .* gate$/m)
  t.equal((await ranLite(['who-leads'], { env })).out, 'a\n')
})

t.test('a service with the name of the balancers is registered with a warning', async t => {
  t.match(await as('root@a', 'service register web --port 8080'), { exit: 0, err: /^warning: the balancers also/ })
  t.equal((await as('root@a', 'service register wiki --port 8080')).err, '')
})

t.test('a role is updated from a tarball, and its messages outlast its processes', async t => {
  await onVoter(`role update gate ${tarballOf('1.1.0')}`)
  t.match(await onVoter('role show gate'), /gate 1\.1\.0/)
  const since = new Date().toISOString()
  await as('root@a', 'role ask gate crash --on b')
  const logs = async (): Promise<string> => await output('admin@laptop', `role logs gate --since ${since}`)
  await until('the next process', async () => /exited.*opened/s.test(await logs()))
  const text = await logs()
  for (const line of [
    /^b: stuck$/m,
    /^b: warning: .*exited with code 3/m,
    /^b: opened {"width":2,"token":"\[Redacted]"}$/m
  ])
    t.match(text, line)
  t.notMatch(text, /^a: /m, 'earlier messages are left out')
})

t.test('a holder that does not answer is named, and the others are shown', async t => {
  await site.b.try('agent stop --processes')
  t.match(await as('root@c', 'gate list'), { exit: 10, out: /^NODE {2}AT\na {5}a\n$/, err: /b: HIVE_/ })
  t.match(await as('root@a', 'process logs b.bell-1'), { exit: 8, err: /b gave no answer/ })
})
