/**
 * Goal: the log level and the trace of a running agent change, end by themselves and are shown; a debug bundle has no
 * secret, and says what it lacks; all of it works without a quorum. Method: the voters a and b and the member c, with a
 * canary in every place that may hold a secret.
 */
import { randomBytes } from 'node:crypto'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runSync } from '@hivemind/system'
import t from 'tap'
import { expectOk, freePort, run, Site, until } from '../rig/index.ts'

const CHECKER = fileURLToPath(new URL('../../examples/programs/02-check-election-safety.ts', import.meta.url))
const site = new Site()
t.teardown(async () => {
  await site.c.try('agent stop --processes')
  await site.stop()
})

const fileOf = (node: string, name: string): string => readFileSync(join(site.node(node).dataDir, name), 'utf8')
const settingsOf = async (node: string) => (await site.node(node).client.call('debug-show')).item

/** What must not be in a bundle, by its place. */
const secrets = new Map<string, string>()
function canary(place: string): string {
  if (!secrets.has(place)) secrets.set(place, `k${randomBytes(9).toString('hex')}`)
  return secrets.get(place) ?? ''
}

/** It tells what it knows wherever a role can. */
const roleSource = (): string => `import { defineRole } from '@hivemind/role'
  import { z } from 'zod'
  export const role = defineRole({
    name: 'leaky', version: '1.0.0', holders: 'every', secrets: ['password'],
    config: z.object({ url: z.string() }), select: () => 0,
    async reconcile (_view, { config, secret }) {
      const value = await secret('password')
      for (const form of ['utf8', 'base64', 'hex']) console.log('agent started', Buffer.from(value).toString(form))
      console.error(JSON.stringify({ level: 'info', name: value, msg: config.url }))
      throw new Error('cannot sign in to ' + config.url + ' with ' + value)
    },
    actions: { fail: {
      about: 'fails', needs: 'operator', input: z.object({ key: z.string() }),
      run ({ key }) { throw new Error('wrong key ' + key) }
    } },
    processes: { server: {
      command: ['/bin/sh', '-c', 'echo $PASSWORD {{key}}; exec sleep 600', '${canary('argument')}'],
      opens: ['key'], settings: { key: '' }, environment: { PASSWORD: '${canary('environment')}' }
    } }
  })`

async function plantCanaries(): Promise<void> {
  const source = site.path('leaky.ts')
  writeFileSync(source, roleSource())
  await site.a.run('secret set password --roles leaky', { input: canary('secret') })
  const lines = [
    `role enable ${source} --on c --detach --timeout 60s --set url=https://ann:${canary('role setting')}@db.invalid/ --accept reveals:leaky/url,reveals:leaky/server`,
    `process add leaky --on c --set key=${canary('process setting')}`,
    `task run leaky fail --detach --input {"key":"${canary('task input')}"}`,
    `resource create note one --definition {"text":"${canary('resource')}"} --reason ${canary('reason')}`,
    `key claim note-${canary('key')} --holder ${canary('holder')}`,
    `node tag c pin=${canary('tag')}`,
    `log append --type t.${canary('event type')} {"text":"${canary('payload')}"}`
  ]
  for (const line of lines) await site.a.run(line)
  secrets.set('join token', await site.token())
  secrets.set('recovery key', (await site.a.json('secret rotate')).item.recoveryKey)
  secrets.set('identity', readFileSync(join(site.c.dataDir, 'identity.key'), 'latin1'))
  await until('the role to tell the secret', async () => fileOf('c', 'agent.log').includes(canary('secret')))
}

/** The places whose secret a text has: as it is, in hexadecimal, or in base64 at any offset. */
const leaksIn = (text: string): readonly string[] =>
  [...secrets].flatMap(([place, secret]) => {
    const bytes = Buffer.from(secret, 'latin1')
    const base64 = [0, 1, 2].flatMap(offset =>
      (['base64', 'base64url'] as const).map(form => bytes.subarray(offset).toString(form).slice(0, -4))
    )
    return [secret, bytes.toString('hex'), ...base64].some(form => text.includes(form)) ? place : []
  })

let bundles = 0
async function bundle(words: readonly string[], env = {}) {
  const file = site.path(`bundle-${++bundles}.tar.gz`)
  const { code, stdout, stderr } = await run(['debug', 'bundle', file, '-o', 'json', ...words], undefined, { env })
  const { item } = JSON.parse(stdout) as { item: Record<'files' | 'missing', Array<{ path: string; why: string }>> }
  const read = (path: string): string =>
    runSync('tar', ['-xzOf', file, '--wildcards', `*/${path}`], { encoding: 'latin1' }).stdout
  const names = runSync('tar', ['-tzf', file])
    .stdout.trim()
    .split('\n')
    .map(name => name.replace(/^[^/]+\//, ''))
  const missing = Object.fromEntries(item.missing.map(({ path, why }) => [path, why]))
  return {
    file,
    code,
    stderr,
    read,
    names,
    missing,
    listed: item.files.map(({ path }) => path),
    leaks: leaksIn(read('*'))
  }
}
const at = (node: string): readonly string[] => ['--data-dir', site.node(node).dataDir]

const tokens = { operator: '', admin: '' }
/** A laptop that reaches the member c by HTTPS. */
const laptop = { HOME: '', HIVEMIND_TOKEN: '' }
const fromLaptop = async (token: string, line: string) =>
  await run(line.split(' '), undefined, { env: { ...laptop, HIVEMIND_TOKEN: token } })

t.before(async () => {
  await site.voters(2)
  await site.join('c', 'a')
  for (const permission of ['operator', 'admin'] as const) {
    tokens[permission] = (await site.a.run(`access-token create ${permission} --permission ${permission}`)).trim()
    secrets.set(`token of an ${permission}`, tokens[permission])
  }
  const body = { on: true, listen: `127.0.0.1:${await freePort()}` }
  const {
    item: { url, pin }
  } = await site.c.client.call('https-set', { body })
  laptop.HOME = site.directory
  expectOk(await fromLaptop(tokens.admin, `context add test ${url}/#${pin}`))
  expectOk(await fromLaptop(tokens.admin, 'context use test'))
})

t.test('a log level applies at once, is shown, and ends by itself', async t => {
  t.match(await site.a.run('debug log-level debug --on c --reason slow'), /log level +debug, until 20.*then info/)
  t.match((await site.c.run('doctor')) + (await site.c.run('debug log-level')), /log level +debug/)
  await until('a line at the level debug', async () => fileOf('c', 'agent.log').includes('"level":"debug"'))
  await until('the audit record', async () =>
    /"debug-changed".*"from":"a","object":"log-level debug","reason":"slow"/.test(fileOf('c', 'audit.log'))
  )
  await until('status to show it', async () => /node\/c: the log level is debug/.test(await site.b.run('status')))
  await site.c.run('debug log-level error --for 100ms')
  await until('the level of agent.json', async () => (await settingsOf('c')).log.level === 'info')
  for (const line of ['log-level loud', 'trace maybe', 'trace off --for 1m', 'trace on --for 8d'])
    t.equal((await site.a.try(`debug ${line}`)).code, 2, line)
  t.equal((await site.a.try('debug trace on --on nobody')).code, 5)
})

t.test('only an admin changes an agent, and another node only through a voter', async t => {
  t.match(await site.c.try('debug log-level debug --on a'), { code: 9, stderr: /HIVE_WRITE_DENIED/ })
  t.match(await fromLaptop(tokens.operator, 'debug trace on'), { code: 4, stderr: /HIVE_API_FORBIDDEN/ })
  t.match(
    expectOk(await fromLaptop(tokens.admin, 'debug log-level warn --on b --for 0s')).stdout,
    /warn, until the agent stops/
  )
  t.match(await site.b.run('debug log-level reset'), /log level +info\n/)
})

t.test('a trace that begins in mid-run starts with the state, and the checker reads it', async t => {
  const { name, client } = await site.leader()
  await site.node(name).run('debug trace on')
  t.match(await site.node(name).run('doctor'), /the trace is on until/)
  await client.log.append({ type: 'test.traced', payload: {} })
  await site.node(name).run('debug trace on --for 50ms')
  await until('the end of the trace', async () => !(await settingsOf(name)).trace.on)
  t.notMatch(await site.node(name).run('doctor'), /the trace is on/)
  const trace = fileOf(name, 'trace.ndjson')
  t.match(trace, /^\{"time":\d+,"number":1,"event":"InitState".*"standing":"leader"[\s\S]*"Commit"/)
  await client.log.append({ type: 'test.untraced', payload: {} })
  t.equal(fileOf(name, 'trace.ndjson'), trace, 'nothing is written afterwards')
  t.match(await run([(await settingsOf(name)).trace.file], CHECKER), { code: 0, stdout: /1 terms with one leader/ })
  t.match(await site.c.run('debug trace on'), /nothing is written while this node is neither a voter/)
})

t.test('a bundle has all nodes and no secret', async t => {
  for (const node of ['a', 'c']) await site.node(node).run('debug log-level trace')
  await plantCanaries()
  t.ok(leaksIn(fileOf('c', 'agent.log')).length > 0, 'the search finds the canaries in the log itself')
  const whole = await bundle(at('c'))
  t.same([whole.code, whole.missing, whole.leaks], [0, {}, []])
  t.equal(statSync(whole.file).mode & 0o777, 0o600)
  t.same(whole.names.toSorted(), [...whole.listed, 'manifest.json'].sort(), 'the manifest lists all files')
  t.match(whole.read('nodes/b/log.ndjson'), /"version":"[\d.]+".*"msg":"agent started"/)
  t.match(JSON.parse(whole.read('cluster/processes.json')), [{ name: 'c.server-1', state: 'ONLINE' }])
  t.match(JSON.parse(whole.read('nodes/a/state.json')), { name: 'a', stateHash: /./, appliedIndex: Number })
  t.match(await site.a.try(`debug bundle ${whole.file}`), { code: 6, stderr: /HIVE_CLI_TAKEN/ })
})

t.test('without a quorum the level changes, and a bundle names the node that it lacks', async t => {
  await site.b.kill()
  await until('the loss of the quorum', async () => (await site.a.client.status()).degraded)
  t.match(await site.a.run('debug log-level debug --on c'), /log level +debug/)
  t.match(await site.a.run('debug trace on'), /trace +on/)
  t.match(await site.a.try('debug trace on --on b --timeout 2s'), { stderr: /HIVE_(NET_\w+|TIMEOUT): b/ })
  t.equal((await site.a.try('process stop --all --yes')).code, 7)
  const partial = await bundle(['--timeout', '3s'], { ...laptop, HIVEMIND_TOKEN: tokens.operator })
  t.match(partial, { code: 10, missing: { 'nodes/b/': /^HIVE_/ } })
  t.same(
    [partial.leaks, partial.names.filter(name => name.endsWith('log.ndjson'))],
    [[], ['nodes/a/log.ndjson', 'nodes/c/log.ndjson']]
  )
})

t.test('a bundle has the log of an agent that hangs or is down', async t => {
  site.c.freeze()
  const frozen = await bundle([...at('c'), '--timeout', '500ms'])
  await site.c.kill()
  t.match(frozen, { code: 10, missing: { 'cluster/': 'HIVE_TIMEOUT' } })
  t.match(JSON.parse(frozen.read('local/process.json')), { State: /^T/ })
  const down = await bundle(at('c'))
  t.match(down, { code: 10, missing: { 'cluster/': 'HIVE_AGENT_UNREACHABLE' } })
  t.match(down.read('local/log.ndjson'), /"process":"c\.server-1","msg":"started, pid \d+"/)
  t.same([...frozen.leaks, ...down.leaks], [])
})
