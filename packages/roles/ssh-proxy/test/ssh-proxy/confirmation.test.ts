/** Users on a node whose state may be out of date: after a start, and before the log has a withdrawal. */
import { readFileSync, writeFileSync } from 'node:fs'
import { USER } from '@hivemind/contracts'
import type { Context, ResourceRow } from '@hivemind/role'
import t from 'tap'
import { NEW_USER, type User } from '../../src/shared/user.ts'
import { Withdrawals } from '../../src/shared/withdrawals.ts'
import { type Config, config } from '../../src/ssh-proxy/config.ts'
import { SshProxy } from '../../src/ssh-proxy/proxy.ts'
import { digestOf, FILES } from '../../src/ssh-proxy/sessions.ts'
import type { View } from '../../src/ssh-proxy/view.ts'

const NOW = Date.parse('2030-01-01')

t.test('nobody is admitted before a quorum has confirmed the users, unless the settings allow it', async t => {
  const calls: string[] = []
  const start = async (degraded: boolean, settings: object = {}): Promise<unknown> => {
    const view: View = {
      users: [],
      rows: new Map(),
      nodes: () => [],
      candidates: () => [],
      isVoter: () => false,
      keptCounts: () => [],
      degraded,
      isDraining: false,
      adminNetworks: [],
      proxyPool: () => undefined,
      proxies: () => [],
      hasOpenProxy: () => false,
      zone: () => undefined
    }
    const context = {
      view,
      config: config.parse(settings),
      signal: new AbortController().signal,
      self: { id: 'a', name: 'a' },
      report: (text: string) => {
        calls.push(text)
      },
      publish: () => {},
      progress: () => {},
      process: () => ({ status: async () => ({ pid: null }) }),
      refresh: async () => {
        throw new Error('no quorum to ask')
      },
      // The first thing that it does to start sshd.
      secret: async () => {
        throw new Error('sshd starts')
      }
    } as unknown as Context<Config, View>
    return await new SshProxy().reconcile(view, context).catch((error: Error) => error.message)
  }
  t.equal(await start(false), 'no quorum to ask', 'a node that has just started does not know yet that it has none')
  t.equal(await start(true), undefined)
  t.same(calls, ['waiting for a quorum to confirm the users; admitting nobody'])
  t.equal(await start(true, { admitUnconfirmed: true }), 'sshd starts')
  t.match(
    await start(true, { admitUnconfirmed: true, address: 'node' }),
    /this node advertises no IP address/,
    'it does not listen on all addresses instead'
  )
})

const row = (version: number): ResourceRow => ({
  id: 'R1',
  kind: USER.name,
  name: 'ada',
  definition: {},
  tags: {},
  parent: '',
  keys: [],
  version
})
const ada: User = { ...NEW_USER, id: 'R1', name: 'ada' }

t.test('an sshd that has outlived its agent keeps its users without a quorum, until they expire', async t => {
  const lineOf = (name: string): string => `restrict ssh-ed25519 KEY-${name} ${name} \n`
  t.chdir(t.testdir({ [FILES.authorizedKeys]: ['ada', 'bob', 'new'].map(lineOf).join(''), [FILES.settings]: '{}' }))
  const keys = (): string => readFileSync(FILES.authorizedKeys, 'utf8')
  const signal = async () =>
    writeFileSync(FILES.state, JSON.stringify({ applied: digestOf(keys(), '{}'), connections: [] }))
  const listener = { status: async () => ({ pid: 1 }), start: async () => ({ pid: 1 }), signal }
  const users = [
    { ...ada, expires: '2100-01-01' },
    { ...ada, id: 'R2', name: 'bob', expires: '2020-01-01' }
  ]
  const view = { users, rows: new Map(), degraded: true } as unknown as View
  const [reports, times]: [string[], number[]] = [[], []]
  const context = {
    view,
    config: config.parse({}),
    process: () => listener,
    report: (text: string) => reports.push(text),
    again: (ms: number) => times.push(ms)
  } as unknown as Context<Config, View>
  await new SshProxy().reconcile(view, context)
  t.equal(keys(), lineOf('ada') + lineOf('new'), 'a user whom the state on the disk lacks stays too')
  t.equal(times.length, 1, 'it returns when the next user expires')
  t.same(reports, ['waiting for a quorum to confirm the users; admitting the last known users'])
})

t.test('a broadcast takes access away until the log contains the change', t => {
  const withdrawals = new Withdrawals()
  const enabled = (version: number, now = NOW, degraded = false, behind = false) =>
    withdrawals.apply([ada], new Map([['R1', row(version)]]), { degraded, behind }, now)[0]?.enabled
  const hear = (value: unknown) => withdrawals.receive(value, new Map([['R1', row(3)]]), NOW)
  t.same(
    [
      ...hear([
        { id: 'R1', version: 3 },
        { id: 'R9', version: 3 }
      ])
    ],
    [],
    'what is known already, or nobody'
  )
  t.ok(enabled(3))
  t.same([...hear([{ id: 'R1', version: 4 }])], ['ada'])
  t.notOk(enabled(3))
  t.notOk(enabled(3, NOW + 3_600_000, true), 'also while there is no quorum')
  t.notOk(enabled(3, NOW + 3_600_000, false, true), 'and while the node is behind')
  t.ok(enabled(4), 'the log counts')
  t.ok(enabled(3), 'from then on')
  hear([{ id: 'R1', version: 99 }])
  t.ok(enabled(3, NOW + 61_000), 'a change that never comes counts for a minute')
  for (const value of [null, 'ada', [{ id: 'R1' }], [{ id: 'R1', version: 'x' }]]) t.throws(() => hear(value))
  t.end()
})
