/** Users on a node whose state may be out of date: after a start, and before the log has a withdrawal. */
import { USER } from '@hivemind/contracts'
import type { Context, ResourceRow } from '@hivemind/role'
import t from 'tap'
import { NEW_USER, type User } from '../../src/shared/user.ts'
import { Withdrawals } from '../../src/shared/withdrawals.ts'
import { type Config, config } from '../../src/ssh-proxy/config.ts'
import { SshProxy } from '../../src/ssh-proxy/proxy.ts'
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
  t.same(calls, ['waits for a quorum to confirm the users'])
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
