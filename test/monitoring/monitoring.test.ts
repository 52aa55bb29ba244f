/**
 * Goal: problems and metrics of a team's role, and what the agents find themselves, reach every node, the commands, a
 * web hook and Prometheus as docs/how-to/monitoring.md says; and Ansible reads the inventory.
 * Method: three voters, a node that does not vote, the real Prometheus and the real Ansible.
 *
 * Roles: host, notifier.
 */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { lite, Site, until } from '../rig/index.ts'
import { startPrometheus } from './prometheus.ts'

const pathOf = (path: string): string => fileURLToPath(new URL(path, import.meta.url))
const liteSocket = (node: string): string => site.path(`${node}.sock`)
const site: Site = new Site({ t, each: node => ({ prefix: ['env', `HIVEMIND_LITE_SOCKET=${liteSocket(node)}`] }) })
await site.voters(3)
await site.join('d', 'a')
const prometheus = await startPrometheus(site, ['a', 'b', 'c'])
t.teardown(prometheus.stop)
await site.a.run(`role enable ${pathOf('../../packages/sdk/role/test/fixtures/reporting-role.ts')} --on d`)
await site.a.run('role enable host')

const notices: string[] = []
const hook = createServer(async (request, response) => {
  const { notices: got } = JSON.parse(Buffer.concat(await request.toArray()).toString())
  for (const { state, type } of got) notices.push(`${state} ${type}`)
  response.writeHead(204, { connection: 'close' }).end()
}).listen(0, '127.0.0.1')
t.teardown(() => hook.close())
await once(hook, 'listening')
const input = `http://127.0.0.1:${(hook.address() as AddressInfo).port}/key\n`
await site.a.run('secret set hivemind-webhook --roles hivemind-notifier', { input })
await site.a.run('role enable hivemind-notifier --on a --set afterSeconds=0')
const notice = (wanted: string) => until(`the notice "${wanted}"`, async () => notices.includes(wanted))

const problemsAt = async (node: string) => await site.node(node).problems()
const problem = (type: string, node = 'b') =>
  until(`the problem ${type}`, async () => (await problemsAt(node)).find(one => one.type === type))
const none = () => until('no problems', async () => (await problemsAt('b')).length === 0)
const alert = (name: string) =>
  until(`the alert ${name}`, async () => (await prometheus.alerts()).find(({ alertname }) => alertname === name))
const health = (node: string) => lite(['health', '--data-dir', site.node(node).dataDir])
/** A verdict warns at once of a voter that stalls, so a good one may need another look. */
const shows = (line: string, node: string, expected: RegExp) =>
  until(`${expected} in ${line} on ${node}`, async () => expected.test(await site.node(node).run(line)))
const healthy = (node: string) => until(`the health of ${node}`, async () => (await health(node)).code === 0)

t.test('Ansible reads the inventory from a file and from a script', async t => {
  await site.a.run('node tag d zone=eu-west ssd')
  for (const node of ['a', 'd']) await shows('inventory', node, /tag_ssd/)
  const file = site.path('hosts.json')
  const script = site.path('hivemind.sh')
  writeFileSync(file, await site.a.run('inventory'))
  const command = `${process.execPath} ${pathOf('../../packages/node/cli/bin/hivemind.js')} --data-dir ${site.d.dataDir}`
  writeFileSync(script, `#!/bin/sh\nexec ${command} inventory "$@"\n`, { mode: 0o755 })
  const env = { PATH: process.env['PATH'], HOME: site.directory, LC_ALL: 'C.UTF-8' }
  for (const source of [file, script]) {
    const read = JSON.parse(String(execFileSync('ansible-inventory', ['-i', source, '--list'], { env })))
    t.same(
      ['hivemind', 'voters', 'tag_zone_eu_west', 'tag_ssd', 'role_fault_finder'].map(group => read[group].hosts),
      [['a', 'b', 'c', 'd'], ['a', 'b', 'c'], ['d'], ['d'], ['d']]
    )
    t.match(read._meta.hostvars.d, { ansible_host: '127.0.0.1', hivemind_tags: { zone: 'eu-west' } })
  }
})

t.test('Prometheus finds all nodes and services, and reads the metrics of a role through a voter', async t => {
  await site.d.run('service register node-exporter --port 9')
  await until('four agents', async () => (await prometheus.query('up{job="hivemind"} == 1')).length === 4)
  const [checks] = await until('the metrics of the role', async () => {
    const found = await prometheus.query('hivemind_fault_finder_checks_total')
    return found.length > 0 && found
  })
  t.match(checks, { metric: { instance: 'd', result: 'a "b" \\ c\n' }, value: [Number, '7'] })
  t.same(
    (await prometheus.query('hivemind_fault_finder_check_seconds_bucket'))
      .map(({ metric, value }) => `${metric['le']} ${value[1]}`)
      .sort(),
    ['+Inf 4', '0.1 3', '1 3']
  )
  await until('the service', async () =>
    (await prometheus.targets()).some(({ labels }) => labels['instance'] === '127.0.0.1:9')
  )
  const socket = ['--unix-socket', join(site.a.dataDir, 'agent.sock')]
  const older = await until('a scrape that the role answers in time', async () => {
    const text = execFileSync('curl', ['-s', ...socket, '-H', 'Accept: text/plain', 'http://localhost/metrics?node=d'])
    return text.includes('hivemind_fault_finder_checks') && text
  })
  t.match(String(older), /^# TYPE hivemind_fault_finder_checks_total counter$/m)
  t.equal(String(execFileSync('promtool', ['check', 'metrics'], { input: older })), '', 'promtool finds no fault')
  await t.rejects(site.d.client.call('prometheus-nodes'), { code: 'HIVE_API_NOT_KNOWN' })
  t.ok(await until('no alert', async () => (await prometheus.alerts()).length === 0))
  t.ok(await shows('problems', 'd', /^no problems\n$/))
  t.ok(await shows('status', 'd', /HEALTHY/))
})

t.test('a problem of a role shows on every node, in every command and as an alert', async t => {
  await site.a.run('resource create fault pump1')
  for (const node of ['a', 'b', 'c', 'd'])
    t.match(await problem('leak', node), {
      role: 'fault-finder',
      object: 'fault/pump1',
      severity: 'critical',
      cause: 'pump1 leaks | "oil" [31m',
      nodes: ['d']
    })
  t.match(
    await site.d.run('problems'),
    /^critical +fault\/pump1 +leak of role fault-finder, on d, since .*\n +pump1 leaks.*\n.*valve/
  )
  t.match(await site.d.run('status'), /CRITICAL.*\nproblems critical fault\/pump1: pump1 leaks.* \(on d\)/s)
  t.match(await site.b.run('doctor'), /failing +fault\/pump1 +critical: pump1 leaks/)
  t.match(await health('b'), {
    code: 2,
    stdout: /^CRITICAL[^|]*1 problem: fault\/pump1[^|]* \| members=4.* problems=1\n$/
  })
  t.match(await alert('HivemindCriticalProblem'), { role: 'fault-finder', type: 'leak', object: 'fault/pump1' })
  await notice('began leak')
  const { since } = await problem('leak')
  await site.d.restart()
  t.equal((await problem('leak', 'd')).since, since, 'a restart of the agent does not end it')
})

t.test('an account without rights sees the verdict and the nodes, but no text of a problem', async t => {
  const env = { HIVEMIND_LITE_SOCKET: liteSocket('d'), HIVEMIND_DATA_DIR: site.path('none') }
  // Just after its start, d knows its own problem, but no leader yet.
  await until('the verdict', async () => {
    const { stdout } = await lite(['health'], { env })
    return stdout.includes('1 critical') && !/no quorum|no voter has reported/.test(stdout)
  })
  t.match(await lite([], { env }), { code: 0, stdout: /^cluster +test +epoch 1 +CRITICAL/ })
  t.match(await lite(['nodes'], { env }), { code: 0, stdout: /^a .* yes /m })
  t.notMatch((await lite(['status', '--json'], { env })).stdout, /pump|dataDirectory/)
  t.match(await lite(['log', '-f'], { env }), { code: 4, stderr: /sudo hivemind-lite log/ })
  await site.a.run('config set lite.access owner')
  await until('the refusal', async () => (await lite([], { env })).stderr.includes('config set lite.access everyone'))
  t.match(await lite(['health'], { env }), { code: 3 })
})

t.test('an operator mutes a problem, which stays listed, and only an admin one of security', async t => {
  const mute = (name: string) => ['problems', 'mute', `fault/${name}`, '--reason', 'a new valve is ordered']
  const as = async (permission: string) => ({
    env: {
      HIVEMIND_TOKEN: (await site.a.run(`access-token create an-${permission} --permission ${permission}`)).trim()
    }
  })
  const operator = await as('operator')
  const viewer = await as('viewer')
  await site.a.run('resource create fault pump-safe')
  await until('both problems on each node', async () =>
    (await Promise.all(['a', 'b', 'c', 'd'].map(problemsAt))).every(
      problems => problems.filter(({ type }) => type === 'leak').length === 2
    )
  )
  await until('both notices', async () => notices.filter(one => one === 'began leak').length === 2)
  t.match(await site.d.try(mute('pump-safe'), operator), { stderr: /a security or backup problem needs admin/ })
  t.match(await site.d.try('resource create hivemind-mute own', operator), { stderr: /needs admin/ })
  t.match(await site.d.try(mute('pump1'), viewer), { stderr: /needs operator/ })
  t.match(await site.d.try(mute('pump1')), { stderr: /HIVE_WRITE_DENIED/ })
  t.match(await site.a.try(mute('pump2')), { code: 5, stderr: /"fault\/pump1"\?/ })
  t.match(await site.a.try(mute('pump1'), '--for', '400d'), { code: 2, stderr: /365 days/ })
  await site.d.run(mute('pump1'), operator)
  await site.b.run(mute('pump-safe'))
  t.match(await site.b.run('problems'), /^info +fault\/pump1 .*critical, but muted until .*: a new valve/s)
  t.ok(await shows('status', 'b', /HEALTHY.*\nproblems info +fault\/pump1: muted: pump1 leaks/s))
  t.ok(await healthy('b'))
  t.match(await site.b.try('role doctor fault-finder'), { code: 0, stdout: /muted: pump1/ })
  await until('no alert', async () => (await prometheus.alerts()).length === 0)

  await site.b.run('problems unmute fault/pump1')
  t.match(await health('b'), { code: 2 })
  await site.b.run(mute('pump1'))
})

t.test('a problem ends when it is repaired, and its mute with it', async t => {
  for (const name of ['pump1', 'pump-safe']) await site.a.run(`resource remove fault/${name} --yes`)
  await site.a.run('resource create fault throw')
  t.match(await problem('role-failing'), { object: 'role/fault-finder', cause: /reconcile threw/, nodes: ['d'] })
  await site.a.run('resource create fault crash')
  await until('the crashes', async () => (await problemsAt('b')).some(({ cause }) => /keeps exiting/.test(cause)))
  for (const name of ['crash', 'throw']) await site.a.run(`resource remove fault/${name} --yes`)
  await none()
  await until('no alert', async () => (await prometheus.alerts()).length === 0)
  t.ok(await healthy('b'))
  await until('the end of the mutes', async () => !(await site.a.run('resource list')).includes('hivemind-mute'))
  await until('both ends', async () => notices.filter(one => one === 'ended leak').length === 2)
  t.same(
    notices.filter(one => one.endsWith('leak')),
    ['began leak', 'began leak', 'ended leak', 'ended leak']
  )
  t.match(await site.a.run('notice test'), /webhook +sent/)
})

t.test('a problem that has ended is in the history once, although each voter has recorded it', async t => {
  const history = await until('its end on all voters', async () => {
    const text = await site.d.run('problems --since 1h')
    return text.includes('pump1') && text
  })
  t.match(
    history.split('\n').filter(line => line.includes('pump1')),
    { length: 1, 0: /^critical .* to .*pump1 leaks/ }
  )
  t.match(await site.d.run('why pump1'), /removed fault\/pump1.*Problems that have ended:\n.*pump1 leaks/s)
})

t.test('a managed process that has failed is a problem', async t => {
  await site.a.try('process add fault-finder --on d')
  t.match(await problem('process-failed'), { object: /^process\/.*doomed/, cause: /has failed: .*1/, nodes: ['d'] })
})

t.test('the absence of a drained node and its effects send no notice until the drain ends', async t => {
  const drain = async (draining: boolean) =>
    await site.a.client.call('member-drain', { params: { name: 'd' }, body: { draining } })
  const before = notices.length
  await drain(true)
  await site.d.kill()
  t.match(await problem('unreachable', 'a'), { severity: 'info', muted: { by: 'drain' } })
  t.match(await problem('no-holder', 'a'), { causedBy: { object: 'node/d' }, muted: { by: 'drain' } })
  t.match(await site.a.run('problems'), /^info +node\/d .*This causes:\n +critical +role\/fault-finder/ms)
  t.match(await site.a.run('status'), /CRITICAL.*node\/d: muted.*\n +critical +so role\/fault-finder/s)
  await site.a.run('debug log-level debug') // Its notice shows that the notifier has seen the list.
  await notice('began log-level-changed')
  t.notMatch(notices.slice(before).join(), /began (unreachable|no-holder)/)
  await site.a.run('debug log-level reset')
  await drain(false)
  await notice('began no-holder')
})

t.test('a node that dies, its role and a lost quorum are problems, and Prometheus keeps its targets', async t => {
  await site.c.kill()
  t.match(await problem('no-holder'), { object: 'role/fault-finder', cause: /d is unreachable/ })
  await until(
    'both nodes',
    async () => (await problemsAt('b')).filter(({ type }) => type === 'unreachable').length === 2
  )
  t.match(await site.a.client.call('prometheus-services'), [{ labels: { __meta_hivemind_health: 'unknown' } }])
  const { remedy } = await problem('no-holder')
  const words = remedy
    .replace(/.*: hivemind /, '')
    .replace('NODE', 'b')
    .split(' ')
  t.match(await site.a.try(words), { stdout: /added fault-finder to b/ }, 'it then waits for the doomed process')
  await until('a holder', async () => !(await problemsAt('b')).some(({ type }) => type === 'no-holder'))
  await alert('HivemindVoterDown')
  t.notOk((await prometheus.alerts()).some(({ alertname }) => alertname === 'HivemindNoQuorum'))
  await site.b.kill()
  await problem('no-quorum', 'a')
  await until('the silent node', async () => /node b does not answer/.test(await site.a.run('why role/fault-finder')))
  await alert('HivemindNoQuorum')
  await notice('began no-quorum')
  await t.rejects(site.a.client.call('prometheus-nodes'), { code: 'HIVE_API_NOT_KNOWN' })
  const failed = await prometheus.failedDiscoveries()
  await until('more failed discoveries', async () => (await prometheus.failedDiscoveries()) > failed + 2)
  t.equal((await prometheus.targets()).filter(({ labels }) => labels['job'] === 'hivemind').length, 4)
})
