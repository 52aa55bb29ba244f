/** Finds the streams that have the logs of an application: one for each node that has or had its replicas. */
import { HivemindError } from '@hivemind/base'
import { type Context, errorOf } from '@hivemind/command'
import type { CaughtUp, LogLine, LogPlaces, LogRequest } from '@hivemind/contracts'
import { askDeployer, rowsOf } from './requests.ts'

export interface Query extends Omit<LogRequest, 'release'> {
  readonly release?: number | undefined
}
export type Rows = AsyncGenerator<LogLine | CaughtUp, void, void>

export interface Source {
  readonly id: string
  /** What an error message calls the source. */
  readonly name: string
  readonly read: (query: Query, signal: AbortSignal) => Rows
}

export async function findSources(context: Context, query: Query): Promise<readonly Source[]> {
  const { app: name, services, release, former, follow } = query
  const input = { name, services, release }
  const places = await askDeployer<LogPlaces | null>(context, 'app-logs', input, { reads: true })
  if (places === null) {
    const message = 'no hypervisor keeps logs; enable that role, or after an upgrade run: hivemind upgrade finish'
    throw new HivemindError(errorOf('HIVE_CLI_REFUSED', message))
  }
  const { nodes, selection } = places
  // If no replica exists, as between the runs of a job, show the lines of former replicas.
  const past = former || (!follow && !nodes.some(({ hasReplicas }) => hasReplicas)) ? { former: true } : undefined
  return nodes
    .filter(({ hasReplicas, reachable }) => hasReplicas || past !== undefined || (follow && reachable))
    .map(({ on, name }) => ({
      id: on,
      name: `node ${name}`,
      read: (query, signal): Rows => rowsOf(context, on, 'app-logs', { ...query, ...selection, ...past }, signal)
    }))
}
