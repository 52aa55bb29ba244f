/** Which fence commands may run for a node behind NAT. */
import t from 'tap'
import { findSwitch } from '../../../src/placement/fencing/power-switch.ts'
import type { Host, PlacementContext } from '../../../src/placement/view.ts'

async function switchWith(argument: string, router?: string, ownRouter?: string) {
  const host = { id: 'b', name: 'home', observedAddress: router } as Host
  const view = { rows: new Map(), members: new Map([['a', { observedAddress: ownRouter }]]) }
  const context = { self: { id: 'a' }, config: { fence: { command: ['power-off', argument] } }, view }
  return await findSwitch(host, context as unknown as PlacementContext)
}

t.test('a command does not get the private address of a node behind another router', async t => {
  await t.rejects(switchWith('--host={address}', '203.0.113.7'), /home is behind NAT/)
  await t.rejects(switchWith('{address}', '203.0.113.7', '203.0.113.8'), /home is behind NAT/)
  await t.resolves(switchWith('{address}', '203.0.113.7', '203.0.113.7'))
  await t.resolves(switchWith('{name}', '203.0.113.7'))
  await t.resolves(switchWith('{address}'))
})
