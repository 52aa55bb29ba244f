/** The streams from which `hivemind app logs` reads: one for each node, or for each replica in release 0.1.2. */
import { HivemindError } from '@hivemind/base'
import { type Context, errorOf, usageError } from '@hivemind/command'
import { valueIn } from '@hivemind/command/roles'
import type { CaughtUp, LogLine, LogPlaces, LogRequest, PlacedReplica } from '@hivemind/contracts'
import { logTime } from '@hivemind/system'
import { askDeployer } from '../deployer.ts'

/** A node serves 32 streams at a time, also those of other people. */
const FOLLOWED_PER_NODE_MAX = 16

export interface Query extends Omit<LogRequest, 'release'> { readonly release?: number | undefined }
export type Rows = AsyncGenerator<LogLine | CaughtUp, void, void>

export interface Source {
  readonly id: string
  /** For messages. */
  readonly name: string
  readonly read: (query: Query, signal: AbortSignal) => Rows
}

export async function findSources (context: Context, query: Query): Promise<readonly Source[]> {
  const { app: name, services, release, former, follow } = query
  const places = await askDeployer<LogPlaces | null>(context, 'app-logs', { name, services, release }, { reads: true })
    .catch((error: unknown) => {
      if (error instanceof HivemindError && error.code === 'HIVE_ROLE_ASK') return null
      throw error
    })
  if (places === null) return await replicaSources(context, query)
  const { nodes, selection } = places
  // Between its runs, a job has nothing else to show.
  const past = former || (!follow && !nodes.some(({ hasReplicas }) => hasReplicas)) ? { former: true } : undefined
  return nodes.filter(({ hasReplicas, reachable }) => hasReplicas || past !== undefined || (follow && reachable))
    .map(({ on, name }) => ({
      id: on, name: `node ${name}`,
      read: (query, signal): Rows => rowsOf(context, on, 'app-logs', { ...query, ...selection, ...past }, signal)
    }))
}

async function * rowsOf<Row> (context: Context, on: string, ask: string, input: object, signal: AbortSignal) {
  const reply = await (await context.client()).askRole({ role: 'hypervisor', ask, reads: true, on, input, signal })
  for await (const row of reply.type === 'stream' ? reply.rows : []) {
    const value = valueIn(row)
    if (value !== undefined) yield value as Row
  }
}

/** A hypervisor of release 0.1.2 has only the lines of present replicas, and does not select them by time. */
async function replicaSources (context: Context, query: Query): Promise<readonly Source[]> {
  const { app: name, services, replica, release, follow } = query
  const all = await askDeployer<readonly PlacedReplica[]>(context, 'app-replicas', { name, services }, { reads: true })
  if (release !== undefined) {
    const message = 'nodes of release 0.1.2 do not know --release; upgrade all nodes, and run: hivemind upgrade finish'
    throw new HivemindError(errorOf('HIVE_CLI_REFUSED', message))
  }
  const replicas = all.filter(one => replica === undefined || one.name === replica)
  const byNode = [...Map.groupBy(replicas, ({ on }) => on).values()]
  if (follow && byNode.some(({ length }) => length > FOLLOWED_PER_NODE_MAX)) {
    const message = `a node has more than ${FOLLOWED_PER_NODE_MAX} of these replicas`
    throw usageError(message, 'Name fewer services, or remove -f.')
  }
  return replicas.map(one =>
    ({ id: one.vm, name: one.name, read: (query, signal) => readReplica(context, one, query, signal) }))
}

async function * readReplica (context: Context, placed: PlacedReplica, query: Query, signal: AbortSignal): Rows {
  const [{ name: replica, service, on, vm, state }, { since = '', until, tail, follow }] = [placed, query]
  const input = { vm, follow, tail: until === undefined ? tail : undefined }
  // They are collected, because a node has too few streams to keep one open for each replica during the merge.
  const lines: LogLine[] = []
  let time = ''
  if (follow) yield { caughtUpAt: '' }
  try {
    for await (const row of rowsOf<{ time?: string, text: string }>(context, on, 'logs', input, signal)) {
      time = logTime(row.time ?? '') || time
      if (time < since || (until !== undefined && time >= until)) continue
      const line = { service, replica, time, text: row.text }
      if (follow) yield line
      else lines.push(line)
    }
  } catch (error) {
    // A node refuses for a replica that it does not have yet, or any more.
    const isAbsent = error instanceof HivemindError && error.code === 'HIVE_ROLE_DECLINED' && state !== 'lost'
    if (!follow || !isAbsent) throw error
  }
  yield * lines.slice(Math.max(0, lines.length - (tail ?? Infinity)))
}
