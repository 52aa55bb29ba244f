/** Who is absent at a roll call, and what a member that is shut out may ask. */
import { setTimeout as delay } from 'node:timers/promises'
import type { NodeId } from '@hivemind/base'
import t from 'tap'
import { CopyGuard } from '../../src/copies/copy-guard.ts'
import { findAbsent } from '../../src/membership/roll-call.ts'

const DIAL_MS = 5_000

t.test('a roll call waits for a whole dial, unless the log declares the failure', async t => {
  const control = {
    members: new Map([
      ['slow', {}],
      ['failed', {}]
    ]),
    failures: new Map()
  }
  const absent = findAbsent({ self: 'self', control } as never, {
    ask: async (_to, _name, _input, signal) => (await delay(DIAL_MS, true, { signal })) as never
  })
  control.failures.set('failed', { returned: null })
  t.strictSame(await absent, ['failed'])
})

t.test('a member that is shut out cannot report a rival', async t => {
  const members = new Map([
    ['in', {}],
    ['out', { shutOutEpoch: 2 }]
  ])
  const kernel = {
    self: 'self',
    phase: 'member',
    boot: 1,
    listen: [],
    advertised: new Map(),
    control: { members, voters: [] },
    tools: { verifyAddresses: () => true }
  }
  const guard = new CopyGuard({ kernel } as never)
  const check = { type: 'rival', start: { advertised: { member: 'self', boot: 1, addresses: [] } } } as never
  await t.resolves(guard.answer('in' as NodeId, check))
  await t.rejects(guard.answer('out' as NodeId, check), /an identity check is invalid/)
})
