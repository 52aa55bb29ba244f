/** The transfers of a node: cancelled ones never start, and what it relays or serves to others is bounded. */

import { setImmediate } from 'node:timers/promises'
import { index, nodeId, term } from '@hivemind/base'
import type { Effect, PullFrame } from '@hivemind/kernel'
import { decodePullFrame, encodePull, encodePullFrame } from '@hivemind/wire'
import t from 'tap'
import { LogTransfers, type LogTransfersOptions } from '../../src/replication/log-transfers.ts'
import { AppliedIndex } from '../../src/storage/applied-index.ts'
import { LogLane } from '../../src/storage/log-lane.ts'
import { newWal, type Test } from '../fixtures/disk.ts'
import { CLUSTER, NO_CHAIN, SOURCE, stampNow } from '../fixtures/log-transfer.ts'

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

async function newPulls(t: Test): Promise<{ pulls: LogTransfers; asked: string[]; ask: Promise<void> }> {
  const wal = await newWal(t)
  const lane = new LogLane({
    wal,
    perform: () => {},
    onPersisted: () => {},
    onFailure: error => {
      throw error
    }
  })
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
  return { pulls: new LogTransfers(needs as unknown as LogTransfersOptions), asked, ask }
}

t.test('a transfer that was cancelled first never starts', async t => {
  const { pulls, asked } = await newPulls(t)
  pulls.cancel(2)
  pulls.start(pull(2))
  await pulls.stop()
  t.same(asked, [])
})

t.test('the transfer after a cancelled one starts', async t => {
  const { pulls, asked, ask } = await newPulls(t)
  pulls.cancel(2)
  pulls.start(pull(2))
  pulls.start(pull(3))
  await ask
  await pulls.stop()
  t.same(asked, [SOURCE])
})

const request = { stamp: stampNow, after: index(0), chain: NO_CHAIN, wantState: true, through: index(1) }

async function newServer(t: Test, more: object): Promise<LogTransfers> {
  const needs = {
    wal: await newWal(t),
    log: { debug: () => {} },
    identity: { id: 'self' },
    appliedIndex: { value: 5_000 },
    clusterStatus: () => ({ cluster: { id: CLUSTER } }),
    history: () => ({ lineage: 0, epochs: [] }),
    ...more
  }
  return new LogTransfers(needs as unknown as LogTransfersOptions)
}

async function answers(server: LogTransfers, from: string, frame: Uint8Array): Promise<readonly unknown[]> {
  const frames: unknown[] = []
  const write = async (bytes: Uint8Array): Promise<void> => {
    frames.push(decodePullFrame(bytes))
  }
  await server.serve(nodeId(from), frame, { signal: new AbortController().signal, write })
  return frames
}

t.test('a relay does not forward the unsigned refusal of its next hop', async t => {
  const net = { pull: () => [encodePullFrame({ type: 'refused', code: 'HIVE_PULL_DIVERGED', message: 'a lie' })] }
  const relay = await newServer(t, { net: () => net, nextHop: () => SOURCE })
  const relayed = { nonce: new Uint8Array(16), signers: [SOURCE], hops: 0 }
  const frames = await answers(relay, 'v', encodePull({ ...request, relayed }))
  t.match([frames.length, frames[0]], [1, { type: 'refused', code: 'HIVE_PULL_NO_VOTER' }])
})

const AT_SEVEN = { index: index(7), term: term(1) }
const WITH_ENTRY_SEVEN: readonly PullFrame[] = [
  { type: 'entries', entries: [{ ...AT_SEVEN, kind: 'noop', payload: new Uint8Array() }], chain: NO_CHAIN },
  {
    type: 'start',
    baseIndex: index(0),
    baseTerm: term(0),
    baseChain: NO_CHAIN,
    state: { ...AT_SEVEN, bytes: 1, sha256: new Uint8Array(32) }
  }
]

for (const inner of WITH_ENTRY_SEVEN) {
  t.test(`a relay holds back a frame "${inner.type}" until it has applied that far itself`, async t => {
    const signed = { frame: encodePullFrame(inner), elapsedMs: 0, signer: SOURCE, signature: new Uint8Array(64) }
    const net = { pull: () => [encodePullFrame({ type: 'signed', ...signed })] }
    const appliedIndex = new AppliedIndex(index(6))
    const relay = await newServer(t, { net: () => net, nextHop: () => SOURCE, appliedIndex })
    const relayed = { nonce: new Uint8Array(16), signers: [SOURCE], hops: 0 }
    const frames = answers(relay, 'v', encodePull({ ...request, relayed }))
    t.equal(await Promise.race([frames, setImmediate('held')]), 'held')
    appliedIndex.advance(index(7))
    t.strictSame(
      (await frames).map(frame => (frame as PullFrame).type),
      ['signed']
    )
  })
}

t.test('a peer gets at most four snapshots at once', async t => {
  const { promise: loading, reject } = Promise.withResolvers<never>()
  const server = await newServer(t, { db: { loadSnapshot: () => loading } })
  const ask = (from: string): Promise<readonly unknown[]> => answers(server, from, encodePull(request))
  const served = ['v', 'v', 'v', 'v', 'w'].map(from => t.rejects(ask(from), /loaded/))
  t.match(await ask('v'), [{ type: 'refused', message: /too many snapshots/ }])
  reject(new Error('loaded'))
  await Promise.all(served)
  await t.rejects(ask('v'), /loaded/, 'and more when those have ended')
})
