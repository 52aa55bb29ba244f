/** Goal: a consumer of a role without `stallMs` is reported when it hangs, and can be moved past its event. */
import { setImmediate as settle } from 'node:timers/promises'
import { index } from '@hivemind/base'
import type { Role } from '@hivemind/control'
import t from 'tap'
import { RoleConsumers } from '../../../src/roles/consumers/role-consumers.ts'
import { STALLED_MS } from '../../../src/roles/process/local-status.ts'
import { MemoryLog } from './memory-log.ts'

t.test('a call without progress is a stall, a restart names its event, and a move ends its process', async t => {
  const log = new MemoryLog(false)
  const first = log.append('sold')
  log.append('sold')
  const node = { self: { id: 'a' }, dataDirectory: '', log: { warn() {} }, control: () => log.control }
  const terms = { role: log.control.roles.get('ledger') as Role, fence: index(3), mayWait: false, limitMs: Infinity }
  const kills: string[] = []
  let nowMs = 0
  const consumers = new RoleConsumers(
    { ...node, events: log, appliedIndex: log.applied, votersShortOfSpace: () => [] } as never,
    {
      session: () => 1,
      isAsleep: () => false,
      wake() {},
      send() {},
      nowMs: () => nowMs,
      keepAwake: work => work(),
      kill: reason => {
        kills.push(reason)
      }
    },
    terms
  )
  async function after(ms: number): Promise<string> {
    nowMs += ms
    consumers.update(terms)
    await settle()
    return consumers
      .status()
      .map(({ state, entry }) => `${state} at ${entry}`)
      .join()
  }

  await after(0)
  await after(STALLED_MS - 1)
  consumers.receive({ type: 'consuming', consumer: 'orders' })
  t.equal(await after(STALLED_MS - 1), 'running at null')
  t.equal(await after(1), 'stalled at null')
  consumers.exited('an admin has restarted it', false)
  await settle()
  t.equal(await after(STALLED_MS), `stalled at ${first}`)
  t.same(kills, [])
  log.move(first)
  await after(0)
  t.same(kills, ['consumer orders: apply has made no progress for over 60 s'])
})
