/**
 * How long one append can block the main thread of an agent. Limit: 100 ms, and no election.
 *
 * Starts three voters, and appends the costliest JSON of each kind: wide, deep and long-keyed, within the limits and
 * beyond them, as one event of 1 MiB and as a request of 4 MiB, with and without spaces. Each is sent to the leader and
 * to a follower, over HTTP and NDJSON RPC, and then repeated in its session. At the end the leader answers the query of
 * the console's Events page. The limit is for the CPU time of the longest block of any agent, with its garbage
 * collection. The delay of its event loop also has the time in which the other agents and the client use the cores.
 * `--only NAME,NAME` selects shapes, `--before COMMIT` measures an earlier release, `--profile DIR` saves profiles.
 */
import { once } from 'node:events'
import { request } from 'node:http'
import type { Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { parseArgs } from 'node:util'
import { API_LIMITS, CALLS_PATH, CALLS_PROTOCOL } from '@hivemind/api/internal'
import { LIMITS, measureJson } from '@hivemind/base'
import { startMonitored } from '../measure/clusters.ts'
import { eventLoopDelays, loadAverageText } from '../measure/comparison.ts'

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    before: { type: 'string' },
    profile: { type: 'string' },
    json: { type: 'boolean', default: false }
  }
})

const BLOCK_MS_MAX = 100
const EVENT_BYTES = LIMITS.eventBytesMax - 8 * 1024

/** V8 is much faster with keys that it has seen, so each is new. */
let keyCount = 0
const newKey = (): string => `k${(keyCount++).toString(36)}`
const objectOf = (keys: readonly string[]): string => `{${keys.map(key => `"${key}":1`).join()}}`
const newKeys = (count: number): string[] => Array.from({ length: count }, newKey)

/** A list of as many items as fit. */
function listOf(item: (at: number) => string, bytes = EVENT_BYTES, countMax = Infinity): string {
  const items: string[] = []
  for (let length = 2; items.length < countMax;) {
    const next = item(items.length)
    length += Buffer.byteLength(next) + 1
    if (length > bytes) break
    items.push(next)
  }
  return `[${items.join()}]`
}

const repeated = (item: string, countMax?: number): string => listOf(() => item, EVENT_BYTES, countMax)
const nested = (levels: number): string => '['.repeat(levels) + ']'.repeat(levels)
const rowOf = (id: number): string => JSON.stringify({ id, name: `user${id}`, paid: true, amount: (id % 1_000) / 10 })

interface Shape {
  readonly payload: () => string
  readonly isAccepted: boolean
}

const accepted = (payload: () => string): Shape => ({ payload, isAccepted: true })
const refused = (payload: () => string): Shape => ({ payload, isAccepted: false })

const SHAPES: Readonly<Record<string, Shape>> = {
  text: accepted(() => JSON.stringify('x'.repeat(EVENT_BYTES))),
  escapes: accepted(() => JSON.stringify('\n"é'.repeat(EVENT_BYTES / 6))),
  rows: accepted(() => listOf(rowOf)),
  numbers: accepted(() => repeated('0')),
  words: accepted(() => listOf(() => `"${newKey()}"`)),
  'wide-rows': accepted(() => repeated(objectOf(newKeys(LIMITS.eventKeysMax)))),
  'numbers-as-keys': accepted(() => listOf(at => `{"${at % 1_000}":1}`)),
  'many-shapes': accepted(() => listOf(() => objectOf(newKeys(120)), EVENT_BYTES, LIMITS.eventKeysMax / 120 - 1)),
  deep: accepted(() => repeated(nested(60), LIMITS.eventContainersMax / 60 - 1)),
  'long-keys': accepted(() => listOf(() => objectOf([newKey().padStart(LIMITS.eventKeyLengthMax, 'k')]))),
  'too-wide': refused(() => objectOf(newKeys(100_000))),
  'too-many-shapes': refused(() => listOf(() => objectOf(newKeys(120)))),
  'too-deep': refused(() => nested(100_000)),
  'too-many-lists': refused(() => repeated(nested(60))),
  'too-long-keys': refused(() => listOf(() => objectOf([newKey().padStart(17_000, 'k')]))),
  'too-large': refused(() => listOf(() => `"${newKey()}"`, API_LIMITS.bodyBytesMax - 1_024)),
  invalid: refused(() => repeated('0').replace(/0]$/, 'x]'))
}

/** One event, one with spaces as Python writes it, and as many as fit into a request. */
function* bodiesOf({ payload }: Shape): Generator<string, void, void> {
  const eventOf = (): string => `{"type":"bench.large","payload":${payload()}}`
  const bodyOf = (events: string): string => `{"session":"${newKey()}-session","sequence":1,"events":${events}}`
  yield bodyOf(`[${eventOf()}]`)
  const spaced = bodyOf(`[${eventOf().replaceAll(',', ', ')}]`)
  if (spaced.length <= API_LIMITS.bodyBytesMax) yield spaced
  const full = listOf(eventOf, API_LIMITS.bodyBytesMax - 256, API_LIMITS.batchEventsMax)
  if (measureJson(full).values <= API_LIMITS.appendValuesMax - 10) yield bodyOf(full)
}

async function overHttp(socketPath: string, path: string, body?: string): Promise<string> {
  const headers = { 'content-type': 'application/json', 'hivemind-deadline-ms': '60000' }
  const sent = request({ socketPath, path, headers, method: body === undefined ? 'GET' : 'POST' }).end(body)
  return await text((await once(sent, 'response'))[0])
}

async function overRpc(socketPath: string, body: string): Promise<string> {
  const headers = { connection: 'Upgrade', upgrade: CALLS_PROTOCOL }
  const [, socket] = (await once(request({ socketPath, path: CALLS_PATH, headers }).end(), 'upgrade')) as [
    never,
    Socket
  ]
  socket.write(`{"id":1,"call":"log-append","deadlineMs":60000,"body":${body}}\n`)
  const { value: line = 'closed' } = await createInterface({ input: socket })[Symbol.asyncIterator]().next()
  socket.destroy()
  return line
}

const cluster = await startMonitored({ profiles: values.profile, ...(values.before && { release: values.before }) })

interface Block {
  readonly cpuMs: number
  readonly delayMs: number
}

/** The longest block of any agent since the last call. */
async function longestBlock(): Promise<Block> {
  const delays = await eventLoopDelays(cluster)
  const most = (field: 'cpuMaxMs' | 'maxMs'): number => Math.round(Math.max(...delays.map(one => one[field])))
  return { cpuMs: most('cpuMaxMs'), delayMs: most('maxMs') }
}

async function measure(shape: Shape, sockets: readonly string[]): Promise<Block & { readonly isRight: boolean }> {
  let isRight = true
  await longestBlock()
  for (const socket of sockets) {
    for (const send of [overRpc, (to: string, body: string) => overHttp(to, '/v1/log', body)]) {
      for (const body of bodiesOf(shape)) {
        for (const answer of [await send(socket, body), await send(socket, body)])
          isRight &&=
            answer.includes('"appended"') === shape.isAccepted && answer.includes('"code"') !== shape.isAccepted
      }
    }
  }
  return { ...(await longestBlock()), isRight }
}

try {
  const leader = await cluster.waitForLeader()
  const follower = cluster.targets.find(({ name }) => name !== leader)?.name ?? ''
  const sockets = [leader, follower].map(name => cluster.addressOf(name).address)
  for (const socket of sockets) await overRpc(socket, '{"events":[{"type":"bench.warm","payload":1}]}')
  const firstTerm = await cluster.term()
  const rows = []
  for (const [name, shape] of Object.entries(SHAPES)) {
    if (values.only?.split(',').includes(name) === false) continue
    rows.push({ shape: name, expected: shape.isAccepted ? 'accepted' : 'refused', ...(await measure(shape, sockets)) })
  }
  const page = await overHttp(sockets[0] ?? '', '/v1/log-search?event=bench.large&limit=50&preview=true')
  rows.push({
    shape: 'Events page',
    expected: '',
    ...(await longestBlock()),
    isRight: page.includes('"preview"')
  })
  const elections = (await cluster.term()) - firstTerm
  if (values.json) console.log(JSON.stringify({ rows, elections }))
  else {
    console.table(rows)
    console.log(`${elections} elections; ${loadAverageText()}`)
  }
  if (elections > 0 || rows.some(({ cpuMs, isRight }) => cpuMs > BLOCK_MS_MAX || !isRight)) process.exitCode = 1
} finally {
  await cluster.stop()
}
