import t from 'tap'
import { type Answers, answering, META, member, row, status } from '../answering.ts'
import { ranLite } from '../running.ts'

async function lite(
  t: { teardown: (close: () => void) => unknown },
  words: readonly string[],
  answers: Answers = {}
): ReturnType<typeof ranLite> {
  const agent = await answering(answers)
  t.teardown(agent.close)
  const ended = await ranLite([...words, '--addr', agent.addr])
  if (agent.asked.some(({ body }) => body !== undefined)) throw new Error('hivemind-lite sent a body')
  return ended
}

const DEGRADED: Answers = {
  status: () =>
    ({
      item: status({ degraded: true, health: 'degraded', degradedReason: '1 of 3 voters reachable', leader: null }),
      meta: { ...META, degraded: true, stale: true, ageMs: 43_000, leader: null }
    }) as never,
  'control-plane-list': () => ({ items: [] })
}

t.test('status is the default command and shows the age of its data', async t => {
  for (const words of [[], ['status']]) {
    const { exit, out } = await lite(t, words)
    t.equal(exit, 0)
    t.match(out, /HEALTHY/)
    t.match(out, /as of 40 ms ago, index 812/)
  }
})

t.test('status works without a quorum and shows the age of its data', async t => {
  const { exit, out } = await lite(t, ['status'], DEGRADED)
  t.equal(exit, 7)
  t.match(out, /DEGRADED/)
  t.match(out, /as of 43 s ago/)
})

t.test('nodes, log, who-leads and version show their age or their versions', async t => {
  t.match((await lite(t, ['nodes'])).out, /b +up +5\.0 s +yes[\s\S]*as of 40 ms ago/)
  t.match(
    (
      await lite(t, ['log', '-n', '1'], {
        'log-read': () => ({ items: [row(812)], page: { first: 1, next: 813, end: 812 } })
      })
    ).out,
    /812 .*user.created[\s\S]*as of/
  )
  t.match(await lite(t, ['who-leads']), { out: /^a\n$/, err: /^term 2, as of/ })
  t.equal((await lite(t, ['who-leads'], DEGRADED)).exit, 7)
  t.match((await lite(t, ['version'])).out, /hivemind-lite 0.*; agent 0\.1\.0 on node/)
})

t.test('--json prints the envelope with its metadata', async t => {
  t.match(JSON.parse((await lite(t, ['nodes', '--json'])).out), {
    apiVersion: 'hivemind/v1',
    kind: 'MemberList',
    meta: { ageMs: 40 }
  })
})

t.test('--changes prints one line for each change, none for reasons, and unknown for what a list may lack', async t => {
  const wiki = { service: 'wiki', node: 'a', address: '10.0.0.1', port: 80, protocol: 'tcp', tags: [], standby: false }
  const listed = (health: string, reason: string) => ({ items: [{ ...wiki, health, reason }], complete: true })
  const lists = [
    listed('failing', 'one'),
    listed('failing', 'two'),
    { items: [], complete: false },
    listed('passing', '')
  ]
  const agent = await answering({ 'service-list': () => (lists.shift() ?? { items: [], complete: true }) as never })
  t.teardown(agent.close)
  const stop = new AbortController()
  const onOut = (line: string): void => {
    if (line.includes('removed')) stop.abort()
  }
  const { out } = await ranLite(['services', '--changes', '--addr', agent.addr], { stop: stop.signal, onOut })
  t.strictSame(out.trim().replace(/^\S+ /gm, '').split('\n'), [
    'added wiki a 10.0.0.1:80/tcp failing',
    'changed wiki a 10.0.0.1:80/tcp unknown',
    'changed wiki a 10.0.0.1:80/tcp passing',
    'removed wiki a 10.0.0.1:80/tcp passing'
  ])
  t.equal((await ranLite(['status', '--changes'])).exit, 2)
})

t.test('--changes keeps the forgotten instance of a silent node as unknown while the node is a member', async t => {
  const wiki = { service: 'wiki', address: '10.0.0.1', port: 80, protocol: 'tcp', health: 'passing' }
  const lists = [['dead', 'back', 'up'].map(node => ({ ...wiki, node, tags: [], standby: false, reason: '' }))]
  const members = [
    member('dead', { condition: 'unreachable' }),
    member('back', { sinceMs: 0 }),
    member('up', { sinceMs: 60_000 })
  ]
  const agent = await answering({
    'service-list': () => ({ items: lists.shift() ?? [], complete: true }) as never,
    'member-list': () => ({ items: members })
  })
  t.teardown(agent.close)
  const stop = new AbortController()
  const onOut = (line: string): void => {
    if (line.includes('removed wiki dead')) stop.abort()
    else if (line.includes('removed wiki up')) members.shift()
  }
  const { out } = await ranLite(['services', '--changes', '--addr', agent.addr], { stop: stop.signal, onOut })
  t.strictSame(
    out
      .trim()
      .replace(/^\S+ |\S+\/tcp /gm, '')
      .split('\n')
      .slice(3),
    ['changed wiki back unknown', 'changed wiki dead unknown', 'removed wiki up passing', 'removed wiki dead unknown']
  )
})

t.test('health exits 0 ok, 1 warning, 2 critical, 3 unknown', async t => {
  const ok = await lite(t, ['health'])
  t.equal(ok.exit, 0)
  t.match(ok.out, /^OK - lab epoch 3, leader a, 4 of 4 up \| members=4/)
  const warning = await lite(t, ['health'], {
    status: () => ({ item: status({ quorum: { voters: 3, needed: 2, reachable: 2, tolerates: 0 } }) })
  })
  t.equal(warning.exit, 1)
  t.match(warning.out, /^WARNING - .*2 of 3 voters, tolerates 0/)
  const critical = await lite(t, ['health'], DEGRADED)
  t.equal(critical.exit, 2)
  t.match(critical.out, /^CRITICAL - .*1 of 3 voters reachable/)
  const unknown = await ranLite(['health', '--data-dir', t.testdir()])
  t.equal(unknown.exit, 3)
  t.match(unknown.out, /^UNKNOWN - HIVE_AGENT_UNREACHABLE/)
})

t.test('a cluster with one voter gives no warning', async t => {
  const { exit } = await lite(t, ['health'], {
    status: () => ({ item: status({ quorum: { voters: 1, needed: 1, reachable: 1, tolerates: 0 } }) })
  })
  t.equal(exit, 0)
})

t.test('without an agent a command exits 3', async t => {
  t.equal((await ranLite(['nodes', '--data-dir', t.testdir()])).exit, 3)
})

t.test('commands that change something do not exist', async t => {
  for (const words of [['leave'], ['log', 'append'], ['node', 'remove']]) t.equal((await ranLite(words)).exit, 2)
})

t.test('hivemind-lite does not import a validator, a logger or the commands of hivemind', async t => {
  const { readFileSync, readdirSync } = await import('node:fs')
  const { join } = await import('node:path')
  const lite = join(import.meta.dirname, '../../src/lite')
  for (const name of readdirSync(lite)) {
    const source = readFileSync(join(lite, name), 'utf8')
    t.notMatch(source, /from '(zod|pino|\.\.\/program\/run\.ts|\.\.\/commands\/.*)'/, name)
  }
})
