/** Which IP addresses roles get for a member that advertises a host name. */
import { mock } from 'node:test'
import { setImmediate as settled } from 'node:timers/promises'
import t from 'tap'
import { HostNames, REFRESH_MS } from '../../src/addresses/host-names.ts'

async function resolving(addresses: readonly string[], answer: readonly string[]) {
  const state = { members: [{ id: 'b', addresses }], answer, changes: 0 }
  const names = new HostNames({
    self: 'a',
    members: () => state.members,
    onChanged: () => state.changes++,
    resolve: async () => state.answer
  })
  names.update()
  await settled()
  return { names, state }
}

t.test('a name stands for the addresses at which others can reach the member', async t => {
  for (const [addresses, answer, expected] of [
    [['b.test:7400'], ['2001:db8::2', '192.0.2.2'], ['192.0.2.2:7400']],
    [['b.test:7400'], ['2001:db8::2'], ['[2001:db8::2]:7400']],
    [['localhost:7400'], ['127.0.0.1'], ['127.0.0.1:7400']],
    [['b.test:7400'], ['127.0.1.1', '0.0.0.0'], undefined],
    [['b.test:7400', '10.0.0.2:7400'], ['192.0.2.2'], undefined],
    [['[2001:db8::2]:7400', 'b.test:99999'], ['192.0.2.2'], undefined]
  ] as const)
    t.strictSame((await resolving(addresses, answer)).names.resolved.get('b'), expected)
})

t.test('addresses follow the name, outlast a failed lookup, and end with the member', async t => {
  mock.timers.enable({ apis: ['setTimeout'] })
  t.teardown(() => mock.timers.reset())
  const { names, state } = await resolving(['b.test:7400'], ['192.0.2.2'])
  for (const answer of [['192.0.2.3'], ['192.0.2.3'], ['b.test']]) {
    state.answer = answer
    mock.timers.tick(REFRESH_MS)
    await settled()
    t.strictSame([names.resolved.get('b'), state.changes], [['192.0.2.3:7400'], 2])
  }
  state.members = []
  names.update()
  t.equal(names.resolved.size, 0)
})
