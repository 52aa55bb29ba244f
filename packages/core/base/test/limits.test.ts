/** Limits are consistent: what one package accepts, the next one can transfer. */
import t from 'tap'
import { LIMITS, TIMES } from '../src/limits.ts'

t.test('every limit is a positive whole number', async t => {
  for (const [name, limit] of Object.entries({ ...LIMITS, ...TIMES }))
    t.ok(Number.isSafeInteger(limit) && limit > 0, name)
})

t.test('accepted data fits into the frames that transfer it', async t => {
  t.ok(LIMITS.entryBytesMax > LIMITS.eventBytesMax + LIMITS.eventTypeBytesMax + LIMITS.reasonBytesMax, 'event in entry')
  t.ok(LIMITS.frameBytesMax > LIMITS.appendBytesMax + LIMITS.entryBytesMax, 'an append and its last entry in a frame')
  t.ok(LIMITS.frameBytesMax > LIMITS.stateChunkBytes, 'chunk in frame')
  t.ok(LIMITS.sendQueueBytesMax >= 2 * LIMITS.frameBytesMax, 'a frame waits while another is sent')
  t.ok(LIMITS.proposalBytesPendingMax > LIMITS.entryBytesMax)
  t.ok(LIMITS.joinFrameBytesMax > LIMITS.addressesMax * LIMITS.addressBytesMax + LIMITS.nameBytesMax, 'claim in frame')
  t.ok(LIMITS.snapshotEveryEntries > LIMITS.logTrailingEntries)
})

t.test(
  'an election timeout covers several heartbeats, and an election ends before the cluster is degraded',
  async t => {
    t.ok(TIMES.electionTicksMin >= 5 * TIMES.heartbeatTicks)
    t.ok(TIMES.degradedTicks > 2 * TIMES.electionTicksMin)
    t.ok(TIMES.requestTicks > TIMES.degradedTicks)
    t.equal(LIMITS.votersMax % 2, 1, 'an even number of voters tolerates no more failures')
  }
)
