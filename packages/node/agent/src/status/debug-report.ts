/** An agent's part of a bug report: the status and metrics that a viewer may read, and its log without free text. */
import type { DebugReport } from '@hivemind/api'
import { readAgentLog } from '@hivemind/system/agent-log'
import { agentExposition } from './metrics.ts'
import { debugStateOf, type StatusSource, statusOf } from './status.ts'

export async function reportOf(source: StatusSource): Promise<DebugReport> {
  const { dataDirectory, peers } = source.node.agentStatus()
  return {
    status: statusOf(source),
    state: await debugStateOf(source),
    metrics: agentExposition(source),
    peers: peers.map(({ id, connected, rttMs }) => ({ id, connected, rttMs })),
    log: await readAgentLog(dataDirectory)
  }
}
