/**
 * Goal: what a team's role throws reaches only the callers who may read `role logs`, and those still get it. Method:
 * the role runs on the voter `a`, and throws a password from each of its functions. Root on the member `b` types the
 * commands, without a token and with that of an operator, and a viewer calls the voter over HTTPS.
 */
import { writeFileSync } from 'node:fs'
import { type Client, connect } from '@hivemind/api'
import t from 'tap'
import { freePort, lite, Site, until } from '../rig/index.ts'

const SECRET = /hunter2/
const WAIT_MS = 180_000
const site = new Site({ t })
let viewer: Client
let operatorToken = ''
t.teardown(async () => {
  viewer?.close()
})

async function onMember(line: string, env: Record<string, string> = {}): Promise<string> {
  const { stdout, stderr } = await site.b.try(line, { env })
  return stdout + stderr
}
const asOperator = async (line: string): Promise<string> => await onMember(line, { HIVEMIND_TOKEN: operatorToken })

function saveRole(name: string, version: string, parts: string, top = ''): string {
  const path = site.path(`${name}-${version}.ts`)
  writeFileSync(
    path,
    `import { existsSync } from 'node:fs'
    import { defineRole } from '@hivemind/role'
    import * as z from 'zod'
    const fail = (part: string): never => { throw new Error(part + ' cannot reach postgres://app:hunter2@db') }
    const isBroken = existsSync('${site.directory}/broken')
    ${top}
    export const role = defineRole({
      name: '${name}', version: '${version}', holders: 'every', config: z.object({}), select: () => 0,
      reconcile () {}, ${parts}
    })`
  )
  return path
}

const LEDGER = `consumes: { orders: { events: { 'shop.ordered': z.number() }, apply: () => fail('apply') } },
  actions: { bill: { about: 'Bill.', input: z.object({}), needs: 'operator', run: () => fail('action') } },
  problems: () => fail('problems')`

t.test('roles fail in each of their functions', async t => {
  await site.init('a')
  await site.join('b', 'a')
  const { item } = await site.a.client.call('https-set', {
    body: { on: true, listen: `127.0.0.1:${await freePort()}` }
  })
  const token = (await site.a.run('access-token create v --permission viewer')).trim()
  viewer = connect({ addr: item.url, certificate: item.certificate, token })
  operatorToken = (await site.a.run('access-token create o --permission operator')).trim()

  await site.a.run(`role enable ${saveRole('ledger', '1.0.0', LEDGER)} --on a --wait 2m`)
  await site.a.run('log append --type shop.ordered 1')
  await site.a.try('task run ledger bill --id bill-1 --tries 1')
  await site.a.run(`role enable ${saveRole('pages', '1.0.0', '', "if (isBroken) fail('loading')")} --on a --wait 2m`)
  await site.a.run(`role enable ${saveRole('cache', '1.0.0', '')} --on a --wait 2m`)
  const unfit = "if (process.env.HIVEMIND_ROLE === 'cache') fail('updating')"
  const update = await site.a.try('role update cache', saveRole('cache', '1.0.1', '', unfit))
  t.match(update.stdout + update.stderr, /updating cannot reach/, 'the admin learns why the update has stopped')
  await site.a.run(
    `role enable ${saveRole('users', '1.0.0', "...{ reconcile: () => fail('reconcile') }")} --on a --detach`
  )
  site.write('broken', '')
  await site.a.try('role restart pages --detach')

  const wanted = [
    'consumer-failing role/ledger/orders',
    'problems-unknown role/ledger',
    'task-failed task/bill-1',
    'role-failing role/pages',
    'update-stopped role/cache',
    'role-failing role/users'
  ]
  await until(
    'all problems',
    async () => {
      const listed = (await viewer.call('problem-list')).items.map(({ type, object }) => `${type} ${object}`)
      return wanted.every(one => listed.includes(one))
    },
    WAIT_MS
  )
})

t.test('a viewer gets no error from the API, and so neither does an alert', async t => {
  const roles = ['ledger', 'pages', 'cache', 'users']
  const replies = await Promise.all([
    viewer.call('problem-list'),
    viewer.call('status'),
    viewer.call('role-list'),
    viewer.call('ledger-list'),
    viewer.call('task-show', { params: { id: 'bill-1' } }),
    ...roles.flatMap(name => [
      viewer.call('role-show', { params: { name } }),
      viewer.call('why', { query: { object: `role/${name}` } }),
      viewer.call('role-nodes', { params: { name }, query: { messages: 100 } })
    ])
  ])
  for (const reply of replies) t.notMatch(JSON.stringify(reply), SECRET, reply.kind)
})

t.test('a member without a token gets no error from a command, or from its copy of the log', async t => {
  for (const line of [
    'problems',
    'why role/users',
    'role show ledger',
    'task show bill-1',
    'log tail -n 500 -o json'
  ]) {
    const text = await onMember(line)
    t.match(text, /ledger|users/, line)
    t.notMatch(text, SECRET, line)
  }
  const { stdout } = await lite(['health', '--data-dir', site.b.dataDir])
  t.match(stdout, /CRITICAL/)
  t.notMatch(stdout, SECRET)
})

t.test('an operator gets each error, also on a node that does not vote', async t => {
  const problems = await asOperator('problems')
  for (const part of ['apply', 'action', 'loading', 'updating', 'reconcile'])
    t.match(problems.replace(/\s+/g, ' '), `${part} cannot reach`)
  t.match(await asOperator('why role/users'), /reconcile cannot reach/)
  t.match(await asOperator('task show bill-1 -o json'), /action cannot reach/)
  t.match(await asOperator('task ledger --on a -o json'), /action cannot reach/)
  t.match(await asOperator('role logs ledger'), /problems cannot reach/)
})
