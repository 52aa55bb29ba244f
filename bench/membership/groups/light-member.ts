/**
 * A member as voters see it, light enough for hundreds in one process. With the real network and feed, it joins with a
 * token, stays connected to the voters, pulls the log, publishes facts and answers probes. It neither applies nor
 * stores entries, and probes nobody.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { decodeJoinToken, tokenProof } from '@hivemind/api/internal'
import { clusterId, type NodeId, prng, index as toIndex, wallMs } from '@hivemind/base'
import { type Feed, type Input as FeedInput, start as startFeed, step as stepFeed } from '@hivemind/feed'
import type { Digest, Framed, JoinMessage, Stamp } from '@hivemind/kernel'
import { type Identity, libp2pNet, type Net } from '@hivemind/net'
import { NO_CHAIN } from '@hivemind/wal'
import { decodeFrame, decodeJoinReply, decodePullFrame, encodeFrame, encodePull } from '@hivemind/wire'
import { NO_HANDLERS } from '../../../packages/node/agent/src/membership/join-preflight.ts'
import { joinFrame } from '../../../packages/node/agent/src/membership/token-signature.ts'
import { kernelTools } from '../../../packages/node/agent/src/runtime/bootstrap.ts'
import { VERSION } from '../../../packages/node/agent/src/version.ts'

export const TICK_MS = 20
/** About the size of a host's facts. They change once a minute here, more often than a host's. */
const FACT = { bytes: 2_000, ticks: 3_000 } as const
const RETRY_MS = 500
const JOIN_TRIES = 100
/** As in upstream-selection.ts: a member that lacks more entries pulls on a connection of its own. */
const NEARLY_CAUGHT_UP_ENTRIES = 1_000

export class LightMember {
  /** The last entry that it has received. */
  index = 0
  readonly #net: Net
  readonly #feed: Feed
  readonly #arrivals: Array<{ readonly index: number; readonly at: number }> = []
  #chain: Uint8Array = NO_CHAIN
  #digest: Digest | null = null
  #ticksToFacts = 0
  #wasFetched = false
  #isPulling = false
  #follows = false

  constructor(identity: Identity) {
    const seed = prng(randomBytes(4).readUInt32LE())
    this.#feed = startFeed({ self: identity.id, topic: 'host', boot: 1, seed, tools: kernelTools(identity).feed })
    this.#net = libp2pNet({ identity, listen: ['127.0.0.1:0'] })({
      ...NO_HANDLERS,
      onFrame: (from, protocol, frame) => this.#receive(from, decodeFrame(protocol, frame).framed),
      onOpened: peer => {
        this.#stepFeed({ type: 'opened', peer })
        if (peer === this.#digest?.peers[0]?.id) void this.#pull(peer)
      },
      onClosed: peer => this.#stepFeed({ type: 'closed', peer })
    })
  }

  /** Join, and connect to the voters. */
  async join(name: string, address: string, text: string): Promise<void> {
    const net = this.#net
    await net.start()
    const { id, secret, cluster } = decodeJoinToken(text)
    const digest = await this.#approval(address, {
      type: 'join',
      cluster: clusterId(cluster),
      voter: false,
      token: { id, secretHash: tokenProof(secret) },
      claim: { id: net.self, name, addresses: net.addresses(), version: VERSION }
    })
    this.#digest = digest
    const replicas = new Set(digest.voters)
    this.#stepFeed({ type: 'members', cluster: digest.cluster, members: new Set([net.self, ...replicas]), replicas })
    net.setPeers(
      digest.peers.map(({ id, addresses }) => ({ id, addresses, admitted: true, keepConnected: true, watched: false }))
    )
  }

  /** Fetch the log, and follow it from now on. */
  async follow(): Promise<void> {
    this.#follows = true
    const [voter] = this.#digest?.peers ?? []
    if (voter !== undefined) void this.#pull(voter.id)
    while (this.index < (this.#digest?.index ?? 0)) await delay(TICK_MS)
  }

  async closePort(): Promise<void> {
    await this.#net.moveTo([])
  }

  get isConnected(): boolean {
    return this.#net.peers().some(({ connected }) => connected)
  }

  async #approval(address: string, message: JoinMessage): Promise<Digest> {
    let last: unknown
    for (let tries = 0; tries < JOIN_TRIES; tries++, await delay(RETRY_MS)) {
      try {
        const { reply } = await this.#net.requestJoin(address, joinFrame(message, this.#net.self), 5_000)
        const answer = decodeJoinReply(reply)
        if (answer.type === 'approved') return answer.signed.digest
        last = answer
      } catch (error) {
        last = error
      }
    }
    throw new Error('a member could not join', { cause: last })
  }

  tick(count: number): void {
    for (let at = 0; at < count; at++) this.#stepFeed({ type: 'tick' })
    this.#ticksToFacts -= count
    if (this.#ticksToFacts > 0) return
    this.#ticksToFacts = FACT.ticks
    this.#stepFeed({
      type: 'publish',
      facts: [{ key: 'bench', value: randomBytes(FACT.bytes) }],
      at: wallMs(Date.now())
    })
  }

  arrivalOf(index: number): number {
    return this.#arrivals.find(one => one.index >= index)?.at ?? Infinity
  }

  /** Whether a voter has fetched its facts since the last call. */
  takeFetched(): boolean {
    const was = this.#wasFetched
    this.#wasFetched = false
    return was
  }

  get #stamp(): Stamp {
    if (this.#digest === null) throw new Error('a member has no peers before its approval')
    const { cluster, lineage, epoch } = this.#digest
    return { cluster, lineage, epoch }
  }

  #send(to: NodeId, framed: Framed): void {
    this.#net.send(to, framed.protocol, encodeFrame(this.#stamp, framed))
  }

  #stepFeed(input: FeedInput): void {
    for (const effect of stepFeed(this.#feed, input)) {
      if (effect.type !== 'send') continue
      this.#wasFetched ||= effect.message.type === 'give'
      this.#send(effect.to, { protocol: 'feed', topic: 'host', message: effect.message })
    }
  }

  #receive(from: NodeId, framed: Framed): void {
    if (framed.protocol === 'feed') this.#stepFeed({ type: 'message', from, message: framed.message })
    if (framed.protocol !== 'swim' || framed.message.type !== 'ping') return
    const { sequence } = framed.message
    this.#send(from, { protocol: 'swim', message: { type: 'ack', sequence, incarnation: 0, updates: [] } })
  }

  /** Follow the log while the voter is connected. */
  async #pull(from: NodeId): Promise<void> {
    if (this.#isPulling || !this.#follows) return
    this.#isPulling = true
    while (this.#net.peers().some(({ id, connected }) => id === from && connected)) {
      const request = { after: toIndex(this.index), chain: this.#chain, wantState: true, through: toIndex(0) }
      const isLittle = (this.#digest?.index ?? 0) - this.index <= NEARLY_CAUGHT_UP_ENTRIES
      const frames = this.#net.pull(
        from,
        encodePull({ stamp: this.#stamp, ...request }),
        new AbortController().signal,
        isLittle
      )
      try {
        for await (const bytes of frames) this.#pulled(bytes)
      } catch {
        /* The voter has ended, or does not admit this member yet. */
      }
      await delay(RETRY_MS)
    }
    this.#isPulling = false
  }

  #pulled(bytes: Uint8Array): void {
    const frame = decodePullFrame(bytes)
    if (frame.type !== 'entries') return
    this.index = frame.entries.at(-1)?.index ?? this.index
    this.#chain = Uint8Array.from(frame.chain)
    this.#arrivals.push({ index: this.index, at: Date.now() })
  }
}
