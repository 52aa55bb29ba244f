/**
 * Sums up a CPU profile of an agent by package.
 *
 * Each sample counts for the innermost package of ours on its stack, so the time of a library counts for its caller.
 */
import { readFileSync } from 'node:fs'

interface Frame {
  readonly functionName: string
  readonly url: string
}
interface Profile {
  readonly nodes: ReadonlyArray<{
    readonly id: number
    readonly callFrame: Frame
    readonly children?: readonly number[]
  }>
  readonly samples: readonly number[]
  readonly timeDeltas: readonly number[]
}

const PACKAGES: ReadonlyArray<readonly [RegExp, string]> = [
  [/\/wal\/dist/, 'wal'],
  [/\/wire\/dist/, 'wire'],
  [/\/control\/dist/, 'control'],
  [/\/raft\/dist/, 'raft'],
  [/\/(?:swim|feed)\/dist/, 'swim, feed'],
  [/\/kernel\/dist/, 'kernel'],
  [/\/db\/dist|classic-level|abstract-level|entry-index/, 'event index'],
  [/@libp2p|main-event|uint8array|\/net\/dist/, 'net'],
  [/access-log|\/pino\/|sonic-boom/, 'access log'],
  [/\/agent\/dist\/http|fastify|find-my-way|\/zod\/|secure-json/, 'http'],
  [/\/agent\/dist/, 'agent'],
  [/event-loop-monitor/, 'event loop monitor']
]
/** For stacks of Node's own code. */
const NODE_PARTS: ReadonlyArray<readonly [RegExp, string]> = [
  [/_http|parserOn/, 'http'],
  [/onStreamRead|_tls|js_stream|stream_base|node:net/, 'sockets'],
  [/timers/, 'timers']
]

/** @returns share of the busy time by package, largest first; the sum is 1 */
export function timeByPackage(path: string): ReadonlyArray<readonly [part: string, share: number]> {
  const { nodes, samples, timeDeltas } = JSON.parse(readFileSync(path, 'utf8')) as Profile
  const frames = new Map(nodes.map(({ id, callFrame }) => [id, callFrame]))
  const parents = new Map(nodes.flatMap(({ id, children = [] }) => children.map(child => [child, id] as const)))
  const times = new Map<string, number>()
  for (const [at, id] of samples.entries()) {
    const part = partOf(stackOf(id, frames, parents))
    if (part !== null) times.set(part, (times.get(part) ?? 0) + (timeDeltas[at] ?? 0))
  }
  const total = [...times.values()].reduce((sum, time) => sum + time, 0)
  return [...times].map(([part, time]) => [part, time / total] as const).toSorted((a, b) => b[1] - a[1])
}

/** Frames of a sample, innermost first. */
function stackOf(
  leaf: number,
  frames: ReadonlyMap<number, Frame>,
  parents: ReadonlyMap<number, number>
): readonly Frame[] {
  const stack: Frame[] = []
  for (let id: number | undefined = leaf; id !== undefined; id = parents.get(id)) {
    const frame = frames.get(id)
    if (frame !== undefined) stack.push(frame)
  }
  return stack
}

/** @returns null for idle time and the profiler itself */
function partOf(stack: readonly Frame[]): string | null {
  const [leaf] = stack
  if (leaf === undefined || leaf.functionName === '(idle)' || leaf.url.startsWith('node:inspector')) return null
  if (leaf.functionName === '(garbage collector)') return 'garbage collection'
  for (const { url } of stack) {
    const found = PACKAGES.find(([pattern]) => pattern.test(url))
    if (found !== undefined) return found[1]
  }
  const calls = stack.map(({ functionName, url }) => `${url} ${functionName}`).join()
  return NODE_PARTS.find(([pattern]) => pattern.test(calls))?.[1] ?? 'other'
}
