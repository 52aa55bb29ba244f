/**
 * Goal: on a node that is behind, a command that changes something fails and changes nothing, unless it needs no
 * current state. Method: the syncs of the voter `b` hang, while `a` signs a person in and writes more. Then each
 * command of the table, some writes of the API and the commands of a team's role are sent to `b`.
 */
import { writeFileSync } from 'node:fs'
import t from 'tap'
import { effectOf } from '../../packages/node/cli/src/program/effects.ts'
import { ran } from '../../packages/node/cli/test/running.ts'
import { HANGS, spoilSyncs } from '../rig/hosts/spoiled-syncs.ts'
import { Site, unavailable, until } from '../rig/index.ts'
import { changingCommands, writePayrollRole } from './changing-commands.ts'

const skip = unavailable('strace')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const site = new Site({ t })
const BEHIND = { code: 8, stderr: /HIVE_NODE_BEHIND.*nothing was changed/s }
let endHang = (): void => {}

t.before(async () => {
  await site.voters(3)
  await site.a.run('cp transfer a')
  await site.a.run('role enable', writePayrollRole(site), '--on', 'b')
  await site.a.run('person add ann --permission admin')
  await site.a.run('access-token revoke --person ann')
  await site.a.run('config set tasks.keep 2h')
  writeFileSync(site.path('hivemind.yaml'), await site.a.run('export'))
  endHang = await spoilSyncs(t, site.b.pid, HANGS)
  for (let done = 0; done < 300; done++) await site.a.client.log.append({ type: 'test.filler', payload: null })
  await site.a.run('access-token create ann-laptop --person ann --permission admin')
  await site.a.run('config set tasks.keep 3h')
  await site.a.run('resource create note late -d {}')
  await until('b to be behind', async () => (await site.b.client.call('status')).meta.behind)
})

t.test('a revocation and a configuration do not find that there is nothing to do', async t => {
  t.match(await site.b.try('access-token revoke --person ann --timeout 3s'), BEHIND)
  for (const verb of ['plan', 'apply'])
    t.match(await site.b.try(`${verb} -f ${site.path('hivemind.yaml')} --timeout 3s`), BEHIND)
})

t.test('each command that needs current state fails before it reads or writes', async t => {
  const { commitIndex } = await site.a.client.status()
  const commands = (await changingCommands(site)).filter(({ command }) => effectOf(command, []).needsCurrentState)
  const ends = await Promise.all(
    commands.map(async ({ words }) => {
      const { exit, err } = await ran(['--timeout', '10s', '--data-dir', site.b.dataDir, ...words], { stdin: 'x' })
      const isRefused =
        exit === 8 && /NODE_BEHIND|no response to access-show/.test(err) && /nothing was changed/.test(err)
      return isRefused ? [] : `${words.join(' ')}: ${exit} ${err}`
    })
  )
  t.strictSame(ends.flat(), [], `${commands.length} commands`)
  const { items } = await site.a.client.call('log-read', { query: { from: commitIndex + 1 } })
  t.strictSame(
    items.filter(({ actor }) => actor?.endsWith('@b')),
    []
  )
})

t.test('a write of the API, as the console sends it, is not answered from the old state', async t => {
  const options = { deadlineMs: 3_000 }
  const calls: ReadonlyArray<Promise<unknown>> = [
    site.b.client.call('member-drain', { params: { name: 'c' }, body: { draining: true, dryRun: true } }, options),
    site.b.client.call('member-rename', { params: { name: 'c' }, body: { name: 'd' } }, options),
    site.b.client.call('join-request-deny', { params: { id: 'J1' }, body: { reason: 'no' } }, options)
  ]
  await Promise.all(calls.map(async call => await t.rejects(call, { code: 'HIVE_NODE_BEHIND' })))
})

t.test("a team's role does not answer a change from its old view, wherever the command is typed", async t => {
  const ends = await Promise.all([site.a, site.b].map(async node => await node.try('payroll forget --timeout 60s')))
  for (const end of ends) t.match(end, { code: 8, stderr: /HIVE_ROLE_STALE.*nothing was changed/s })
})

t.test('what needs no current state still works', async t => {
  for (const line of ['payroll flush', 'status', 'debug log-level info'])
    t.equal((await site.b.try(line)).code, 0, line)
})

t.test('once the node has caught up, the commands have their effect', async t => {
  endHang()
  t.match(await site.b.run('access-token revoke --person ann --timeout 60s'), /ann-laptop|signed out/)
  t.match(await site.b.run('payroll forget --timeout 60s'), /forgotten/)
})

t.test('without a quorum, a change is refused, and the commands for one agent still work', async t => {
  for (const node of [site.a, site.c]) await node.kill()
  await until('b to miss its quorum', async () => (await site.b.client.status()).degraded)
  for (const line of ['access-token revoke --person ann', 'payroll forget'])
    t.match(await site.b.try(line), { code: 7, stderr: /HIVE_DEGRADED.*nothing was changed/s }, line)
  const lines = ['payroll flush', 'broadcast news', 'agent https off', 'role restart payroll --detach', 'agent stop']
  for (const line of lines) t.match(await site.b.try(line), { code: 0 }, line)
})
