/** A transfer that was cancelled before it could start never starts. The test counts requests on the network. */
import { index } from '@hivemind/base'
import type { Effect } from '@hivemind/kernel'
import t from 'tap'
import { LogTransfers, type LogTransfersNeeds } from '../../src/replication/log-transfers.ts'
import { LogLane } from '../../src/storage/log-lane.ts'
import { newWal, type Test } from '../fixtures/disk.ts'
import { SOURCE, stampNow } from '../fixtures/log-transfer.ts'

const pull = (id: number): Effect & { type: 'pull' } => ({
  type: 'pull',
  lane: 'log',
  pull: id,
  from: SOURCE,
  after: index(0),
  wantState: true,
  through: index(0),
  little: false,
  signers: null
})

async function newPulls (t: Test): Promise<{ pulls: LogTransfers, asked: string[], ask: Promise<void> }> {
  const wal = await newWal(t)
  const lane = new LogLane({ wal, perform: () => {}, onPersisted: () => {}, onFailure: error => { throw error } })
  const asked: string[] = []
  const { promise: ask, resolve } = Promise.withResolvers<void>()
  const net = {
    pull: (from: string) => {
      asked.push(from)
      resolve()
      return []
    }
  }
  const needs = { wal, lane, net: () => net, stamp: () => stampNow, feed: () => {} }
  return { pulls: new LogTransfers(needs as unknown as LogTransfersNeeds), asked, ask }
}

t.test('a transfer that was cancelled first never starts', async t => {
  const { pulls, asked } = await newPulls(t)
  pulls.cancel(2)
  pulls.start(pull(2))
  await pulls.stop()
  t.same(asked, [])
})

t.test('the next transfer starts', async t => {
  const { pulls, asked, ask } = await newPulls(t)
  pulls.cancel(2)
  pulls.start(pull(2))
  pulls.start(pull(3))
  await ask
  await pulls.stop()
  t.same(asked, [SOURCE])
})
