/**
 * Measures frames between two processes, for each encryption: round trips, throughput, processor time, and dials.
 *
 * Rates depend on what else runs on the machine; processor time per megabyte, of both processes, depends on it less.
 * Run: node --conditions=hivemind-src bench/agent/net.ts
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { type NodeId, nodeId } from '@hivemind/base'
import { createIdentity, type Encryption, libp2pNet, type Net, type NetEvents } from '@hivemind/net'

const ROUND_TRIPS = 20_000
const THROUGHPUT_MS = 4_000
const DIALS = 30

interface Started {
  readonly id: string
  readonly addresses: readonly string[]
}

const noHandlers: NetEvents = {
  onFrame: () => undefined,
  onOpened: () => undefined,
  onClosed: () => undefined,
  onGone: () => undefined,
  onLog: () => undefined,
  onPull: async () => undefined,
  onCall: async () => undefined,
  onJoinRequest: async (_from, frame) => frame
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1_000
}

async function start(encryption: Encryption, events: (net: () => Net) => Partial<NetEvents>): Promise<Net> {
  const options = { identity: await createIdentity(), listen: ['127.0.0.1:0'], encryption: [encryption] }
  const net: Net = libp2pNet(options)({ ...noHandlers, ...events(() => net) })
  await net.start()
  return net
}

/** The other process: returns frames of `ask`, counts bytes of `raft`, and reports the count when it gets `swim`. */
async function runServer(encryption: Encryption): Promise<void> {
  let bytes = 0
  const net = await start(encryption, net => ({
    onFrame(from, protocol, frame) {
      if (protocol === 'ask') net().send(from, 'ask', frame)
      else if (protocol === 'raft') bytes += frame.byteLength
      else net().send(from, 'swim', new Uint8Array(new Float64Array([bytes, cpuMs()]).buffer))
    }
  }))
  process.on('message', (id: string) => {
    net.setPeers([{ id: nodeId(id), addresses: [], admitted: true, keepConnected: false }])
  })
  process.send?.({ id: net.self, addresses: net.addresses() })
}

/** @returns sorted times, in milliseconds */
async function roundTrips(net: Net, server: NodeId, onAnswer: (resolve: () => void) => void): Promise<number[]> {
  const times: number[] = []
  for (let count = 0; count < ROUND_TRIPS; count++) {
    const sentAt = performance.now()
    const answered = new Promise<void>(onAnswer)
    net.send(server, 'ask', new Uint8Array(256))
    await answered
    times.push(performance.now() - sentAt)
  }
  return times.slice(ROUND_TRIPS / 10).sort((a, b) => a - b) // The first tenth is warm-up.
}

/** Send as fast as possible for a while. @returns the longest time that the event loop was blocked, in milliseconds */
async function sendContinuously(net: Net, server: NodeId, bytes: number): Promise<number> {
  const until = performance.now() + THROUGHPUT_MS
  let blockedMs = 0
  for (let turnAt = performance.now(); turnAt < until;) {
    for (let count = 0; count < 128 && net.send(server, 'raft', new Uint8Array(bytes)); count++);
    await new Promise(resolve => setImmediate(resolve))
    blockedMs = Math.max(blockedMs, performance.now() - turnAt)
    turnAt = performance.now()
  }
  return blockedMs
}

/** The mean time of a dial with a join request. Each is from another node: the connections of one are limited. */
async function dialMs(encryption: Encryption, address: string): Promise<number> {
  const clients = await Promise.all(Array.from({ length: DIALS }, async () => await start(encryption, () => ({}))))
  const startedAt = performance.now()
  for (const client of clients) await client.requestJoin(address, new Uint8Array(64), 5_000)
  const meanMs = (performance.now() - startedAt) / DIALS
  await Promise.all(clients.map(async client => await client.stop()))
  return meanMs
}

async function measure(encryption: Encryption): Promise<void> {
  const child = fork(fileURLToPath(import.meta.url), [encryption], { execArgv: process.execArgv })
  const [{ id, addresses }] = (await once(child, 'message')) as [Started]
  const [server, address = ''] = [nodeId(id), addresses[0]]
  const opened = Promise.withResolvers<void>()
  let onAnswer: (frame: Uint8Array) => void = () => undefined
  const net = await start(encryption, () => ({
    onOpened: () => opened.resolve(),
    onFrame: (_from, _protocol, frame) => onAnswer(frame)
  }))
  const dial = `dial and join request ${(await dialMs(encryption, address)).toFixed(1)} ms`

  child.send(net.self)
  net.setPeers([{ id: server, addresses, admitted: true, keepConnected: true }])
  await opened.promise
  const times = await roundTrips(net, server, resolve => {
    onAnswer = resolve
  })
  const quantile = (share: number): string => (times[Math.floor(times.length * share)] ?? 0).toFixed(3)
  console.log(`${encryption}: 256 B round trip p50 ${quantile(0.5)} ms, p99 ${quantile(0.99)} ms; ${dial}`)

  const totals = async (): Promise<{ megabytes: number; cpu: number }> => {
    const report = new Promise<Uint8Array>(resolve => {
      onAnswer = resolve
    })
    while (!net.send(server, 'swim', new Uint8Array([1]))) await new Promise(resolve => setImmediate(resolve))
    const view = new DataView((await report).buffer)
    return { megabytes: view.getFloat64(0, true) / 1e6, cpu: view.getFloat64(8, true) + cpuMs() }
  }
  for (const bytes of [256, 4_096, 262_144]) {
    const before = await totals()
    const startedAt = performance.now()
    const blockedMs = await sendContinuously(net, server, bytes)
    const after = await totals()
    const megabytes = after.megabytes - before.megabytes
    const rate = (megabytes * 1_000) / (performance.now() - startedAt)
    const cost = (after.cpu - before.cpu) / megabytes
    const blocked = `event loop blocked for up to ${blockedMs.toFixed(0)} ms`
    console.log(`  ${bytes} B one way: ${cost.toFixed(1)} ms CPU per MB, ${rate.toFixed(0)} MB/s, ${blocked}`)
  }
  await net.stop()
  child.kill()
}

const [serverEncryption] = process.argv.slice(2)
if (serverEncryption === 'tls' || serverEncryption === 'noise') {
  await runServer(serverEncryption)
  process.once('disconnect', () => process.exit())
} else for (const encryption of ['tls', 'noise'] as const) await measure(encryption)
