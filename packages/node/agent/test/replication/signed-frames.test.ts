/**
 * Whatever a relay does to a request or to its answer, the member takes only what a voter sent. Method: the real server
 * and client with real keys, logs and databases, and a function between them that changes frames.
 */
import { index, term, ticks } from '@hivemind/base'
import type { PullFrame, PullMessage } from '@hivemind/kernel'
import { type BulkWriter, createIdentity, type Identity } from '@hivemind/net'
import { decodePullFrame, encodePullFrame } from '@hivemind/wire'
import t from 'tap'
import { FrameVerifier, signingWriter } from '../../src/replication/signed-frames.ts'
import { append, eventEntries } from '../fixtures/disk.ts'
import {
  NO_CHAIN,
  newSource,
  newTaker,
  type Source,
  saveState,
  serve,
  stampNow,
  stateAt,
  streamed
} from '../fixtures/log-transfer.ts'

const NONE = index(0)
const voter = await createIdentity()
const relay = await createIdentity()
const source = await newSource(t, 10_050)
await append(source.wal, eventEntries(1, 10_050))
await saveState(source.db, stateAt(10_000))
/** Another history, with a correct hash chain. */
const forged = await newSource(t, 5)
await append(forged.wal, eventEntries(1, 5, 7))

/** The frames with which a node answers; signed unless it has no identity. */
async function answer(from: Source, signer: Identity | null, request: PullMessage): Promise<PullFrame[]> {
  const frames: PullFrame[] = []
  const write = (stream: BulkWriter): Promise<void> =>
    serve(from, request, signer === null ? stream : signingWriter(signer, request, stream))
  for await (const bytes of streamed(new AbortController().signal, write)) frames.push(decodePullFrame(bytes))
  return frames
}

type Relay = (request: PullMessage) => Promise<readonly PullFrame[]>

const through =
  (relays: Relay) =>
  async (stream: BulkWriter, request: PullMessage): Promise<void> => {
    for (const frame of await relays(request)) await stream.write(encodePullFrame(frame))
  }

t.test('a snapshot and a long log arrive through an honest relay', async t => {
  const taker = await newTaker(t)
  const honest = through(request => answer(source, voter, request))
  t.match(await taker.take(honest, NONE, index(10_050), [relay.id, voter.id]), { error: null })
  t.ok(taker.inputs.some(({ type }) => type === 'state-installed'))
  t.same(taker.wal.last(), source.wal.last())
})

const LIES: Readonly<Record<string, Relay>> = {
  'its own log without signatures': request => answer(forged, null, request),
  'a snapshot without signatures': request => answer(source, null, request),
  'its own log with its own signatures': request => answer(forged, relay, request),
  'its own log in the name of a voter': request => answer(forged, { ...relay, id: voter.id }, request),
  'its own entries with the signatures of true ones': async request => {
    const own = await answer(forged, null, request)
    const frames = await answer(source, voter, request)
    return frames.map((frame, at) => ({ ...frame, frame: encodePullFrame(own[at] ?? frame) }))
  },
  'the answer to a changed request': request => answer(source, voter, { ...request, wantState: false }),
  'the answer to an earlier request': request =>
    answer(source, voter, { ...request, relayed: { nonce: new Uint8Array(16), signers: [voter.id], hops: 0 } }),
  'status messages without the entries between them': async request =>
    (await answer(source, voter, request)).filter((_, at, all) => at === 0 || at === all.length - 1)
}

for (const [what, lie] of Object.entries(LIES)) {
  t.test(`nothing is used of a relay that sends ${what}`, async t => {
    const taker = await newTaker(t)
    t.match(await taker.take(through(lie), NONE, index(5), [voter.id]), { error: { code: 'HIVE_PULL_FORGED' } })
    t.same(
      taker.inputs.map(({ type }) => type),
      ['pull-ended']
    )
    t.same([taker.wal.last().index, await taker.db.loadSnapshot()], [0, null])
  })
}

t.test('a transfer fails if its relay delays the frames', async t => {
  const relayed = { nonce: new Uint8Array(16), signers: [voter.id], hops: 0 }
  const request = { stamp: stampNow, after: NONE, chain: NO_CHAIN, wantState: true, through: NONE, relayed }
  let nowMs = 0
  const verifier = new FrameVerifier(request, () => nowMs)
  const sent: Uint8Array[] = []
  const stream = {
    signal: new AbortController().signal,
    write: async (bytes: Uint8Array) => {
      sent.push(bytes)
    }
  }
  const writer = signingWriter(voter, request, stream)
  const start = { type: 'start', baseIndex: NONE, baseTerm: term(0), baseChain: NO_CHAIN, state: null } as const
  const beat = {
    type: 'beat',
    commit: NONE,
    leader: null,
    ageTicks: ticks(0),
    epoch: stampNow.epoch,
    degraded: false
  } as const
  for (const frame of [start, beat, beat]) await writer.write(encodePullFrame(frame))
  const next = (): PullFrame => verifier.open(decodePullFrame(sent.shift() ?? new Uint8Array(0)))
  t.match([next(), next()], [{ type: 'start' }, { type: 'beat' }])
  nowMs = 60_000
  t.throws(next, { code: 'HIVE_PULL_NO_VOTER' })
})
