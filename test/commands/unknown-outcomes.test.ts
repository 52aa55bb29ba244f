/**
 * Goal: after an unknown outcome, the printed advice never does a thing twice. Method: the syncs of both followers
 * hang, so that writes time out and are committed later. And the commands of the table that are not repeatable are
 * typed through a proxy, which cuts the connection at a command's first write.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import t from 'tap'
import { NOT_REPEATABLE } from '../../packages/node/cli/src/program/effects.ts'
import { ran } from '../../packages/node/cli/test/running.ts'
import { run } from '../rig/commands.ts'
import { HANGS, spoilSyncs } from '../rig/hosts/spoiled-syncs.ts'
import { type CommandResult, Site, unavailable, until } from '../rig/index.ts'
import { changingCommands, writePayrollRole } from './changing-commands.ts'

const skip = unavailable('strace')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const site = new Site({ t })

/** Before their first write, they look up an application, a guest, a route or a consumer, which this cluster lacks. */
const NEED_OBJECTS =
  /^(app (backup|exec|restart|restore|rollback)|volume promote|vm (console|exec|import|restore)|route .*|role seek)$/

t.before(async () => {
  await site.voters(3)
  await site.a.run('cp transfer a')
  await site.a.run('role enable', writePayrollRole(site), '--on', 'a')
  await site.a.run(['cron', 'add', 'monthly', '0 3 1 1 *', 'payroll', 'pay', '-i', '{"to":"monthly"}'])
  await site.a.run('person add x --permission viewer')
})

/** Pass requests on to the agent of `a`, but cut the connection of each one that may change something. */
async function startCuttingProxy(): Promise<string> {
  const server = createServer(async (asked, response) => {
    const { method, url: path = '', headers } = asked
    const body = await buffer(asked)
    if (path === '/v1/calls') return void response.writeHead(404).end()
    const changes = method !== 'GET' && !/"dryRun":true|\/describe$|^\/v1\/role-code/m.test(`${path}\n${body}`)
    if (changes) return void asked.socket.destroy()
    request({ socketPath: join(site.a.dataDir, 'agent.sock'), method, path, headers }, answer => {
      answer.pipe(response.writeHead(answer.statusCode ?? 500, answer.headers))
    }).end(body)
  }).listen(site.path('proxy.sock'))
  await once(server, 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return `unix://${site.path('proxy.sock')}`
}

t.test('no command that is not repeatable advises a second run after it has lost its connection', async t => {
  const addr = await startCuttingProxy()
  const listed = (await changingCommands(site)).filter(
    ({ command: { name } }) => name in NOT_REPEATABLE && !NEED_OBJECTS.test(name)
  )
  for (const words of [...listed.map(one => one.words), ['payroll', 'bonus']]) {
    const { err } = await ran(['--addr', addr, '--json', ...words])
    const { error } = JSON.parse(err.trim().split('\n').at(-1) ?? '')
    const expected = { code: 'HIVE_UNKNOWN_OUTCOME', changed: 'unknown', retry: 'no', hint: /^(?!.*(again|repeat))/i }
    t.match(error, expected, words.join(' '))
  }
})

/** Do what an error says: run the same command if it may be retried, and then each command of its hint. */
async function follow(words: readonly string[], { stderr }: CommandResult): Promise<void> {
  if (stderr.includes('retry the same command')) await site.a.try(words)
  const [, advised] = /^ {2}hint .*: hivemind (.*)$/m.exec(stderr) ?? []
  if (advised === undefined) return
  const place = advised.includes('--data-dir') ? [] : ['--data-dir', site.a.dataDir]
  await run([...advised.split(' '), ...place])
}

t.test('following the advice after a timeout does each thing once', async t => {
  const lines = [
    'task run payroll pay --detach',
    'cron run monthly --detach',
    'log append --type till.ordered 1',
    'join-token create',
    'epoch bump --yes'
  ].map(line => [...line.split(' '), '--timeout', '1s'])
  const { commitIndex } = await site.a.client.status()
  const ends = await Promise.all([site.b, site.c].map(async ({ pid }) => await spoilSyncs(t, pid, HANGS)))
  const results = await Promise.all(lines.map(async words => await site.a.try(words)))
  for (const result of results) t.match(result, { code: 8, stderr: /it is unknown whether anything was changed/ })
  for (const end of ends) end()
  await until('the writes', async () => await site.a.client.call('log-read', { query: { tail: 1 } }))
  for (const [at, words] of lines.entries()) await follow(words, results[at]!)
  await until('the tasks', async () => (await site.a.json('task list')).items.length === 0)
  t.strictSame(readFileSync(site.path('paid'), 'utf8').trim().split('\n').sort(), ['all', 'monthly'])
  const { items } = await site.a.client.call('log-read', { query: { from: commitIndex + 1 } })
  for (const type of ['till.ordered', 'token-created', 'epoch-bumped'])
    t.equal(items.filter(row => row.type === type).length, 1, type)
})
