/**
 * Goal: every command works through a leader, a follower and a plain member, in every output format, and explains wrong
 * arguments. Method: a real cluster of three voters and a member, driven as by a user.
 */
import t from 'tap'
import { convergedLogs } from '../rig/clients/logs.ts'
import { type CommandResult, lite, run, Site, startCommand, until } from '../rig/index.ts'

const site = new Site({ t })

const json = (result: CommandResult): { apiVersion: string; kind: string; item: never; items: never[] } =>
  JSON.parse(result.stdout)

/** Wait until all agents have applied a change of a role or of the log. */
const settled = async (): Promise<unknown> => await convergedLogs([...site.nodes.values()])

t.before(async () => {
  await site.voters(3)
  await site.join('d', 'a')
  t.match(await site.d.try('epoch bump --yes'), { code: 9, stderr: /HIVE_WRITE_DENIED/ })
  await site.a.run('config set members.write all') // The commands work on every node.
  await settled()
})

/** Repeat a command until the cluster is stable enough for it. */
const done = async (name: string, words: readonly string[]): Promise<string> =>
  await until(`${words.join(' ')} to succeed`, async () => {
    const { code, stdout, stderr } = await site.node(name).try(words)
    if (code !== 0) throw new Error(stderr)
    return stdout
  })

/** Any voter may be the leader, and that may change on a busy machine. */
const LOOKS: ReadonlyArray<readonly [words: string, kind: string, picture: RegExp]> = [
  ['status', 'Status', /cluster +test {2}epoch 1 {2}HEALTHY {2}leader [abc]/],
  ['node list', 'MemberList', /b +up.* voter/],
  ['node show c', 'Member', /membership +voter/],
  ['member list', 'MemberList', /d +up/],
  ['cp peers', 'ControlPlanePeerList', /[abc] +leader +voter/],
  ['join-token list', 'JoinTokenList', /used +0 of 1/],
  ['join-request list', 'JoinRequestList', /approved +d /],
  ['epoch show', 'Epoch', /1 +1 .*account:\w+@a +the cluster was created/],
  ['debug state', 'DebugState', /state hash +[0-9a-f]{16}/],
  ['log tail', 'LogRowList', /cluster-created/],
  ['log show 1', 'LogRow', /type +cluster-created/],
  ['doctor', 'CheckList', /0 failing/]
]

for (const [name, who] of [
  ['a', 'a voter'],
  ['d', 'a plain member']
] as const) {
  t.test(`${who} shows everything as tables`, async t => {
    await Promise.all(
      LOOKS.map(async ([words, , picture]) => {
        await until(`${words} to show ${picture}`, async () => picture.test(await done(name, words.split(' '))))
        t.pass(words)
      })
    )
  })
}

t.test('a follower shows everything as JSON', async t => {
  await Promise.all(
    LOOKS.map(async ([words, kind]) => {
      t.match(json(await site.b.try(words, '-o', 'json')), { apiVersion: 'hivemind/v1', kind }, words)
    })
  )
})

const WRONG: ReadonlyArray<readonly [words: string, exit: number, says: RegExp]> = [
  ['foo', 2, /no command "foo"/],
  ['log foo', 2, /Commands of "log": append, tail, show, search, export/],
  ['status extra', 2, /unexpected argument "extra"/],
  ['status --bogus', 2, /unknown option --bogus/],
  ['status -o yaml', 2, /table, wide, json or ndjson; found "yaml"/],
  ['-data-dir x status', 2, /Use --data-dir/],
  ['join-token create --uses 0', 2, /at least 1; found "0"/],
  ['join-token create --ttl banana', 2, /must be a duration/],
  ['join-request deny J-1', 2, /--reason is missing/],
  ['join-request show J-1', 5, /HIVE_NOT_FOUND/],
  ['join-request approve J-1', 5, /HIVE_REQUEST_UNKNOWN/],
  ['join-token revoke zz --yes', 5, /HIVE_TOKEN_NOT_FOUND/],
  ['node show zz', 5, /there is no member "zz"/],
  ['cp add', 2, /NAME is missing/],
  ['cp add zz', 5, /HIVE_NOT_FOUND/],
  ['cp transfer d', 6, /HIVE_TRANSFER_FAILED/],
  ['log append {}', 2, /--type is missing/],
  ['log append --type x {bad', 2, /the payload is not valid JSON/],
  ['log show abc', 2, /found "abc"/],
  ['log show 99999', 5, /no entry 99999/],
  ['epoch bump', 6, /HIVE_CLI_UNCONFIRMED.*--yes/],
  ['epoch bump --from 7 --yes', 6, /HIVE_EPOCH_MISMATCH/],
  ['completion tcsh', 2, /bash, zsh or fish/]
]

t.test('impossible requests fail with an exit code, a reason and a hint', async t => {
  await Promise.all(
    WRONG.map(async ([words, exit, says]) => {
      const { code, stdout, stderr } = await site.b.try(words)
      t.equal(code, exit, words)
      t.equal(stdout, '')
      t.match(stderr, says)
      t.match(stderr, /^error HIVE_\w+: .+\n {2}state {2}.+\n {2}hint {3}.+\n {2}docs {3}docs\/errors\.md#hive_/)
    })
  )
})

t.test('an address or a directory without an agent gives exit code 3', async t => {
  t.equal((await run(['status', '--data-dir', site.path('nobody')])).code, 3)
  t.equal((await run(['status', '--addr', 'unix:///nowhere/agent.sock'])).code, 3)
})

t.test('the agent is found through environment variables', async t => {
  const { dataDir } = site.d
  const byDirectory = await run(['status'], undefined, { env: { HIVEMIND_DATA_DIR: dataDir } })
  t.match(byDirectory.stdout, /agent +d /)
  const byAddress = await run(['status'], undefined, { env: { HIVEMIND_ADDR: `unix://${dataDir}/agent.sock` } })
  t.match(byAddress.stdout, /agent +d /)
})

t.test('lines from stdin are appended in order, and an error names the next line', async t => {
  const made = await site.d.try('log append --type step -', { input: '1\n2\n3\n' })
  t.equal(made.stdout.trim().split('\n').length, 3)
  await settled()
  const rows = json(await site.b.try('log tail --type step -o json')).items
  t.same(
    rows.map(({ payload }) => payload),
    [1, 2, 3]
  )
  const bad = await site.d.try('log append --type step -', { input: '4\n{bad\n' })
  t.equal(bad.code, 2)
  t.match(bad.stderr, /line 2 of stdin is not valid JSON[\s\S]*No line was appended/)
})

t.test('log tail -f continues after a restart of its agent, without gaps or duplicates', async t => {
  const { dataDir } = site.d
  const tail = startCommand(['log', 'tail', '-f', '-n', '0', '--type', 'beat', '-o', 'ndjson', '--data-dir', dataDir])
  const beats = (): readonly unknown[] =>
    tail
      .written()
      .trim()
      .split('\n')
      .filter(line => line.startsWith('{'))
      .map(line => (JSON.parse(line) as { payload: unknown }).payload)
  const beat = async (number: number): Promise<unknown> =>
    await site.a.client.log.append({ type: 'beat', payload: number })
  let sent = 0
  await until('the tail to start', async () => {
    await beat(sent++)
    return beats().length > 0
  })
  const first = Number(beats()[0])
  await site.d.kill()
  await beat(sent++)
  await site.d.start()
  await beat(sent++)
  await until('the tail to catch up', async () => beats().at(-1) === sent - 1)
  t.same(
    beats(),
    Array.from({ length: sent - first }, (_, at) => first + at)
  )
  tail.child.kill('SIGINT')
  await tail.ended
})

t.test('log export is the same on every member, and --from skips the beginning', async t => {
  const logs = await convergedLogs([...site.nodes.values()])
  for (const log of logs) t.same(log, logs[0])
  const part = await site.d.try('log export --from 5')
  t.same(JSON.parse(part.stdout.split('\n')[0] ?? ''), logs[0]?.[4])
})

t.test('a token has all options, is printed alone, and is invalid once revoked', async t => {
  const words = ['join-token', 'create', '--role', 'web', '--uses', '3', '--ttl', '2h', '--voter', '--reason', 'test']
  const plain = await site.d.try(words)
  t.match(plain.stdout, /^hmj_\S+\n$/)
  t.match(plain.stderr, /3 uses, 2 h 0 m, voters/)
  const made = json(await site.b.try(words, '-o', 'json'))
  t.match(made, { kind: 'JoinTokenCreated', item: { role: 'web', uses: 3, voter: true } })
  const { id, token } = made.item as { id: string; token: string }
  t.equal((await site.b.try('join-token revoke', id, '--yes')).code, 0)
  const { result } = await site.tryJoin('x', 'b', ['--token', token])
  t.equal(result.code, 9)
  t.match(result.stderr, /HIVE_TOKEN_REVOKED/)
})

t.test('a join without a token shows its progress, and an operator approves it', async t => {
  const joining = site.tryJoin('n', 'd', [])
  const request = await until('the request to be listed', async () =>
    (await site.a.client.call('join-request-list')).items.find(({ status }) => status === 'waiting')
  )
  t.match(await done('b', ['join-request', 'show', request.id]), /name +n/)
  const newcomer = ['--data-dir', site.path('n')]
  const seen = await until('the newcomer to know its request', async () => {
    const { stdout } = await run(['status', ...newcomer])
    return stdout.includes(request.id) && stdout
  })
  t.match(seen, /\(none yet\).*JOINING/)
  t.match(seen, `approval, request ${request.id}`)
  const early = await run(['log', 'append', '--type', 'x', '1', ...newcomer])
  t.match(early.stderr, /HIVE_NOT_MEMBER/)
  t.equal((await site.c.try('join-request approve', request.id, '--reason', 'known')).code, 0)
  const { result } = await joining
  t.equal(result.code, 0, result.stderr)
  t.match(result.stderr, /reached [\s\S]*found cluster test[\s\S]*approved[\s\S]*ready/)
  const again = await site.a.try('join-request approve', request.id)
  t.match(again, { code: 0, stdout: /nothing changed: J-\S+ was approved before/ })
  const other = await site.a.try('join-request deny', request.id, '--reason', 'too late')
  t.match(other, { code: 6, stderr: /HIVE_REQUEST_DECIDED/ }, 'a request is decided once')
})

t.test('leadership goes to the named voter, or to any', async t => {
  t.match(await done('d', ['cp', 'transfer', 'b']), /^b is the leader/)
  await until('b to lead', async () => (await site.leader()).name === 'b')
  t.match(await done('a', ['cp', 'transfer', '-o', 'json']), /LeadershipTransferred/)
})

t.test('a member becomes a voter, and the leader stops voting but stays a member', async t => {
  t.match((await site.a.try('cp add d --reason more')).stdout, /^added voter d\nindex \d+/)
  const { name } = await site.leader()
  const removed = await site.d.try('cp remove', name, '--yes')
  t.match(removed.stdout, new RegExp(`^removed voter ${name}`), removed.stderr)
  await settled()
  const peers = json(await site.d.try('cp peers -o json')).items as ReadonlyArray<{ name: string }>
  t.same(
    peers.map(peer => peer.name).sort(),
    ['a', 'b', 'c', 'd'].filter(one => one !== name)
  )
  t.match((await site.d.try('node show', name)).stdout, /membership +member/)
})

t.test('an epoch has a reason, and -w on a terminal shows the change', async t => {
  const watching = startCommand(['epoch', 'show', '-w', '--data-dir', site.a.dataDir], 'terminal')
  await until('the first picture', async () => watching.written().includes('account:'))
  const bumped = await site.d.try('epoch bump --yes --from 1 --reason spring')
  t.match(bumped.stdout, /^epoch 2\nindex \d+/)
  await until('the second picture', async () => watching.written().includes('spring'))
  t.match(watching.written(), '\u001b[H\u001b[J', 'the terminal is redrawn')
  watching.child.stdin?.write('\u0003')
  await watching.ended
  await until('the epoch at b', async () => (await site.b.client.status()).epoch === 2)
  t.match((await site.b.try('epoch show')).stdout, /2 +\d+ .*spring/)
})

t.test('an agent stops and starts by command, and doctor reports its state', async t => {
  const d = site.d
  t.match((await site.d.try('agent stop')).stdout, /agent stopped/)
  t.match((await site.d.try('agent stop')).stdout, /no agent runs/)
  const stopped = await site.d.try('doctor')
  t.equal(stopped.code, 1)
  t.match(stopped.stdout, /failing +process +the agent is not running[\s\S]*hivemind agent start/)
  t.match((await site.d.try('agent start')).stdout, /agent d started/)
  t.match((await site.d.try('agent start')).stdout, /already running/)
  t.match((await site.d.try('agent start --peer', d.address)).stdout, `you vouched for ${d.address}`)
  await site.d.try('agent stop')
  const running = startCommand(['agent', 'run', '--data-dir', d.dataDir])
  await until('the agent to answer', () => d.client.status({ deadlineMs: 1_000 }))
  running.child.kill('SIGTERM')
  await running.ended
  t.equal(running.child.exitCode, 0)
  d.pid = 0
})

t.test('hivemind-lite shows everything, healthy and degraded, with its age', async t => {
  const { name, dataDir } = await site.leader()
  const looks = ['status', 'nodes', 'log', 'health', 'who-leads', 'version']
  await until('the problem of d', async () => /voter d /.test((await lite(['health', '--data-dir', dataDir])).stdout))
  await Promise.all(
    looks.map(async word => {
      const { code, stdout, stderr } = await lite([word, '--data-dir', dataDir])
      t.equal(code, word === 'health' ? 2 : 0, `${word}: the voter d is stopped, which is critical`)
      if (word !== 'health' && word !== 'version')
        t.match(word === 'who-leads' ? stderr : stdout, /as of .* ago, index \d+/)
      t.match(JSON.parse((await lite([word, '--json', '--data-dir', dataDir])).stdout), { apiVersion: 'hivemind/v1' })
    })
  )
  const voters = (await site.node(name).client.call('control-plane-list')).items.map(peer => peer.name)
  for (const voter of voters) if (voter !== name && voter !== 'd') await site.node(voter).kill()
  await until('degraded', async () => (await site.node(name).client.status()).degraded)
  const codes = await Promise.all(looks.map(async word => (await lite([word, '--data-dir', dataDir])).code))
  t.same(codes, [7, 0, 0, 2, 7, 0], 'status, nodes, log, health, who-leads, version')
  t.match((await lite(['nodes', '--data-dir', dataDir])).stdout, /DEGRADED: no quorum/)
  t.equal((await site.node(name).try('doctor')).code, 7)
})
