/** Commands against a mock agent: requests, output and exit codes. */
import type { Status } from '@hivemind/api'
import t from 'tap'
import { type Answers, answering, META, member, PLACE, peer, problem, status, TIME } from './answering.ts'
import { ran } from './running.ts'
import { withAgent } from './with-agent.ts'

t.test('status summarises a healthy cluster and exits 0', async t => {
  const { exit, out, err } = await withAgent(t, {}, ['status'])
  t.equal(exit, 0)
  t.equal(err, '')
  t.match(out, /cluster +lab {2}epoch 3 {2}HEALTHY {2}leader a \(term 2\) {2}index 812/)
  t.match(
    out,
    /voters +a ● leader {3}b ● follower \+0 {3}c ● follower \+2 {3}quorum 3\/3, needs 2, tolerates 1 failure/
  )
  t.match(out, /nodes +4 up of 4/)
})

t.test('status exits 7 and gives the reason when the cluster is degraded', async t => {
  const degraded = status({
    degraded: true,
    health: 'degraded',
    degradedReason: '1 of 3 voters reachable, 2 needed',
    leader: null,
    quorum: { voters: 3, needed: 2, reachable: 1, tolerates: 0 }
  })
  const { exit, out } = await withAgent(t, { status: () => ({ item: degraded }) }, ['status'])
  t.equal(exit, 7)
  t.match(out, /DEGRADED {2}no leader/)
  t.match(out, /degraded +1 of 3 voters reachable, 2 needed/)
})

t.test('status shows repairs, disk notes and pending joins', async t => {
  const item = status({ repair: { index: 900, term: 2 }, joinsWaiting: 1 } as never)
  const { out } = await withAgent(
    t,
    {
      status: () => ({ item: { ...item, agent: { ...item.agent, diskNotes: ['a torn tail was cut at index 7'] } } })
    },
    ['status']
  )
  t.match(out, /fetching missing log entries up to 900.*cannot lead/)
  t.match(out, /a torn tail was cut at index 7/)
  t.match(out, /1 waiting for approval → hivemind join-request list/)
})

t.test('status and doctor show unmet requirements of a role', async t => {
  const item = status({ unmet: [{ role: 'pages', capability: 'dns.records/1' }] } as never)
  for (const command of ['status', 'doctor']) {
    const { out } = await withAgent(t, { status: () => ({ item }) }, [command])
    t.match(out, /pages.* requires dns\.records\/1, which no node provides/)
  }
})

t.test('status works while an agent is joining', async t => {
  const joining = {
    step: 'approval',
    peer: '127.0.0.1:1',
    clusterName: 'lab',
    request: 'J-1',
    appliedIndex: 0,
    targetIndex: 0,
    lacks: [],
    refusal: null
  } satisfies Status['joining']
  const answers: Answers = {
    status: () => ({ item: status({ phase: 'joining', health: 'joining', cluster: null, leader: null, joining }) }),
    'control-plane-list': () => ({ problem: problem({ code: 'HIVE_NOT_FOUND', exit: 5, status: 404, retry: 'no' }) })
  }
  const { exit, out } = await withAgent(t, answers, ['status'])
  t.equal(exit, 0)
  t.match(out, /joining +approval, request J-1/)
})

t.test('status shows the distribution over the voters with -o wide and in JSON', async t => {
  const { out } = await withAgent(t, {}, ['status', '-o', 'wide'])
  t.match(out, /load +a 20 +b 17 +nodes for each voter; 19 connected to a now/)
  t.notMatch((await withAgent(t, {}, ['status'])).out, /^load/m)
  const { item } = JSON.parse((await withAgent(t, {}, ['status', '-o', 'json'])).out)
  t.match(item.controlPlaneLoad, [
    { name: 'a', members: 20, followers: 19 },
    { members: 17, followers: null }
  ])
})

t.test('-o json prints a versioned envelope, -o ndjson a line for each item', async t => {
  const { out } = await withAgent(t, {}, ['node', 'list', '-o', 'json'])
  t.match(JSON.parse(out), {
    apiVersion: 'hivemind/v1',
    kind: 'MemberList',
    items: [{ name: 'a' }, { name: 'b' }],
    meta: META
  })
  const lines = (await withAgent(t, {}, ['node', 'list', '-o', 'ndjson'])).out.trimEnd().split('\n')
  t.strictSame(
    lines.map(line => (JSON.parse(line) as { name: string }).name),
    ['a', 'b']
  )
  t.equal((await withAgent(t, {}, ['status', '--json'], { columns: 80 })).out.includes('\u001b'), false)
})

t.test('output is colored on a terminal, but not in a pipe or with NO_COLOR', async t => {
  t.match((await withAgent(t, {}, ['node', 'list'], { columns: 200 })).out, '\u001b[32mup')
  t.notMatch((await withAgent(t, {}, ['node', 'list'])).out, '\u001b')
  t.notMatch((await withAgent(t, {}, ['node', 'list'], { columns: 200, env: { NO_COLOR: '1' } })).out, '\u001b')
})

t.test('a warning about stale data goes to stderr', async t => {
  const agent = await answering({
    'member-list': () => ({ items: [member('a')], meta: { ...META, stale: true, ageMs: 43_000 } }) as never
  })
  t.teardown(agent.close)
  const { out, err } = await ran(['node', 'list', '--addr', agent.addr])
  t.match(err, /may be out of date: last contact with a leader 43 s ago/)
  t.notMatch(out, 'out of date')
})

t.test('a command exits with the code of its error', async t => {
  for (const [code, exit] of [
    ['HIVE_FORBIDDEN', 4],
    ['HIVE_NOT_FOUND', 5],
    ['HIVE_CONFLICT', 6],
    ['HIVE_TIMEOUT', 8],
    ['HIVE_POLICY', 9]
  ] as const) {
    const ended = await withAgent(
      t,
      { 'epoch-show': () => ({ problem: problem({ code, exit, status: 409, retry: 'no' }) }) },
      ['epoch', 'show']
    )
    t.equal(ended.exit, exit, code)
    t.match(ended.err, code)
  }
})

t.test('an unreachable agent gives exit code 3', async t => {
  for (const words of [['status'], ['fleet', 'list']]) {
    // One of hivemind, and one of a role.
    const { exit, err } = await ran([...words, '--data-dir', t.testdir()])
    t.equal(exit, 3)
    t.match(err, /HIVE_AGENT_UNREACHABLE/)
  }
})

t.test('join-token create prints only the token on stdout', async t => {
  const answers: Answers = {
    'join-token-create': () => ({
      item: { ...PLACE, id: 't1', token: 'hmj_secret', role: '', voter: true, uses: 2, expiresAt: TIME }
    })
  }
  const { out, err, asked } = await withAgent(t, answers, [
    'join-token',
    'create',
    '--uses',
    '2',
    '--ttl',
    '10m',
    '--voter'
  ])
  t.equal(out, 'hmj_secret\n')
  t.match(err, /token t1.*txid 9f3c0a/)
  t.match(asked[0]?.body, { uses: 2, ttlMs: 600_000, voter: true, role: '' })
})

t.test('destructive commands require --yes without a terminal', async t => {
  const agent = await answering({
    'epoch-show': () => ({ item: { epoch: 3, lineage: 0, tombstones: 0, history: [] } }),
    'member-show': () => ({ item: member('b', { facts: null, raft: 'none', wanted: 'member' }) }),
    'process-list': () => ({ items: [] })
  })
  t.teardown(agent.close)
  for (const words of [
    ['leave'],
    ['node', 'remove', 'b'],
    ['cp', 'remove', 'b'],
    ['join-token', 'revoke', 't1'],
    ['epoch', 'bump']
  ]) {
    const { exit, err } = await ran([...words, '--addr', agent.addr])
    t.equal(exit, 6, words.join(' '))
    t.match(err, /HIVE_CLI_UNCONFIRMED.*--yes/)
  }
  t.notOk(
    agent.asked.some(({ route }) => /leave|remove|revoke|bump/.test(route)),
    'no request changes anything'
  )
})

t.test('node remove uses the ID, because another node may get the name meanwhile', async t => {
  const answers: Answers = {
    'member-show': () => ({ item: member('b', { facts: null, raft: 'none', wanted: 'member' }) }),
    'process-list': () => ({ items: [] }),
    'member-remove': () => ({ item: { ...PLACE, member: { id: '12D3Koob', name: 'b' } } })
  }
  const { out, asked } = await withAgent(t, answers, ['node', 'remove', 'b', '--yes', '--reason', 'disk'])
  t.match(
    asked.find(({ route }) => route === 'member-remove'),
    { params: { name: '12D3Koob' }, query: { reason: 'disk' } }
  )
  t.match(out, /removed b\nindex 813 .*txid 9f3c0a/)
})

t.test('cp add waits until the node votes', async t => {
  let looks = 0
  const answers: Answers = {
    'control-plane-add': () => ({ item: { ...PLACE, member: { id: '12D3Kood', name: 'd' } } }),
    'control-plane-list': () => ({
      items: [peer('d', { raft: ++looks < 3 ? 'learner' : 'voter', standing: looks < 3 ? 'learner' : 'follower' })]
    })
  }
  const { exit, out, err } = await withAgent(t, answers, ['cp', 'add', 'd'])
  t.equal(exit, 0)
  t.equal(looks, 3)
  t.match(err, /d is a voter, after/)
  t.match(out, /added voter d\nindex 813/)
})

t.test('cp replace waits until the new node votes and the old one does not', async t => {
  let looks = 0
  const answers: Answers = {
    'control-plane-replace': () => ({
      item: { ...PLACE, member: { id: '12D3Kooc', name: 'c' }, by: { id: '12D3Kood', name: 'd' } }
    }),
    'control-plane-list': () => {
      const done = ++looks > 2
      const part = done ? { raft: 'voter', standing: 'follower' } : { raft: 'learner', standing: 'learner' }
      return { items: [peer('d', part), ...(looks > 4 ? [] : [peer('c', { raft: 'voter', standing: 'unknown' })])] }
    }
  }
  const words = ['cp', 'replace', 'c', 'd', '--yes', '--reason', 'burnt']
  const { exit, out, err, asked } = await withAgent(t, answers, words)
  t.equal(exit, 0, err)
  t.match(asked[1], {
    route: 'control-plane-replace',
    params: { name: '12D3Kooc' },
    body: { by: 'd', reason: 'burnt' }
  })
  t.match(err, /d is a voter, after[\s\S]*c is no longer a voter, after/)
  t.match(out, /replaced voter c with d\nindex 813/)
})

t.test('cp add exits 8 after --wait and explains that the change continues', async t => {
  const answers: Answers = {
    'control-plane-add': () => ({ item: { ...PLACE, member: { id: '12D3Kood', name: 'd' } } }),
    'control-plane-list': () => ({ items: [peer('d', { raft: 'learner', standing: 'learner' })] })
  }
  const { exit, err } = await withAgent(t, answers, ['cp', 'add', 'd', '--wait', '200ms'])
  t.equal(exit, 8)
  t.match(err, /The change continues/)
})

t.test('Ctrl-C ends the wait with exit code 130', async t => {
  const stop = new AbortController()
  const answers: Answers = {
    'control-plane-add': () => ({ item: { ...PLACE, member: { id: '12D3Kood', name: 'd' } } }),
    'control-plane-list': () => {
      stop.abort()
      return { items: [peer('d', { raft: 'learner', standing: 'learner' })] }
    }
  }
  const { exit, err } = await withAgent(t, answers, ['cp', 'add', 'd'], { stop: stop.signal })
  t.equal(exit, 130)
  t.match(err, /HIVE_CLI_INTERRUPTED/)
})

t.test('-w prints a JSON line for each change in a pipe', async t => {
  const stop = new AbortController()
  let looks = 0
  const answers: Answers = {
    'member-list': () => ({ items: ++looks < 3 ? [member('a')] : [member('a'), member('b')] })
  }
  const { exit, out } = await withAgent(t, answers, ['node', 'list', '-w', '-o', 'ndjson'], {
    stop: stop.signal,
    onOut: text => {
      if (text.includes('"b"')) stop.abort()
    }
  })
  t.equal(exit, 0)
  t.strictSame(
    out
      .trimEnd()
      .split('\n')
      .map(line => (JSON.parse(line) as { items: unknown[] }).items.length),
    [1, 2]
  )
})
