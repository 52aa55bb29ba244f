/**
 * Reads the logs of a site's agents once all have applied the same entries.
 *
 * Uses the API of the agents, and runs commands.
 */

import { expectOk, run } from '../commands.ts'
import type { Node } from '../node.ts'
import { until } from '../until.ts'

/** The fields of an exported entry that tests use. */
export interface Row {
  readonly index: number
  readonly kind: string
  readonly type: string
  readonly payload: unknown
  readonly cause?: string | undefined
  readonly hash: string
}

/** The whole log of an agent, by command. */
export async function exportLog(agent: Node): Promise<readonly Row[]> {
  const result = expectOk(await run(['log', 'export', '--data-dir', agent.dataDir]))
  return result.stdout
    .trim()
    .split('\n')
    .map(line => JSON.parse(line) as Row)
}

/** The log of an agent through the API, which is faster; whole, or from an index on. */
export async function readLog({ client }: Node, from?: number): Promise<readonly Row[]> {
  const rows: Row[] = []
  const wanted = from === undefined ? {} : { from }
  for await (const row of client.log.export({ consistency: 'linearizable', ...wanted })) rows.push(row)
  return rows
}

/**
 * Wait until all agents have applied their whole logs, and return these logs. Later entries, such as those of the next
 * leader, are left out, since only some agents may have them.
 *
 * @param reading - how a log is read
 */
export async function convergedLogs(
  agents: readonly Node[],
  reading: (agent: Node) => Promise<readonly Row[]> = exportLog
): Promise<ReadonlyArray<readonly Row[]>> {
  const through = await until('all members to apply the same entries', async () => {
    const states = await Promise.all(agents.map(agent => agent.client.status({ deadlineMs: 2_000 })))
    const [first] = states
    return (
      first !== undefined &&
      states.every(
        state =>
          state.leader !== null &&
          state.appliedIndex === state.lastIndex &&
          state.appliedIndex === first.appliedIndex &&
          state.stateHash === first.stateHash
      ) &&
      first.appliedIndex
    )
  })
  const exports = await Promise.all(agents.map(agent => reading(agent)))
  return exports.map(rows => rows.filter(({ index }) => index <= through))
}
