/**
 * Goal: an address answers again soon after the node that has it fails, and never two nodes have it. Method: a real
 * nginx on two nodes, a client that asks every 10 ms, and the addresses that the kernels have. `npm run torture --
 * --faults address` does it with all faults, and compares the times with limits.
 *
 * Roles: floating-ip.
 */
import t from 'tap'
import {
  type AddressFault,
  addressUnavailable,
  FloatingAddress,
  startAddressSite
} from '../torture/core/floating-address.ts'

const FAULTS: readonly AddressFault[] = ['node cut off', 'planned move', 'nginx killed', 'role killed', 'node frozen']

t.test('an address moves when its node fails', { skip: addressUnavailable() }, async t => {
  const floating = new FloatingAddress(await startAddressSite({ t }))
  await floating.start()
  t.comment(`IPv6, planned move: ${await floating.moveIpv6()} ms without an answer`)
  for (const fault of FAULTS) t.comment(`${fault}: ${await floating.inject(fault)} ms without an answer`)
  t.same(floating.client.overlaps, [], 'no two nodes had it at the same time')
  await t.test('nothing is left when the role is disabled', async () => await floating.disable())
})
