/** What an agent tells about itself for a bug report: what a viewer may read, and its log without free text. */
import type { DebugReport } from '@hivemind/api'
import { readAgentLog } from '@hivemind/system/agent-log'
import { debugStateOf, statusOf } from '../http/routes/status.ts'
import type { Service } from '../http/service.ts'
import { agentExposition } from '../monitoring/metrics.ts'

export async function reportOf (service: Pick<Service, 'node' | 'tickMs'>): Promise<DebugReport> {
  const { dataDirectory, peers } = service.node.agentStatus()
  return {
    status: statusOf(service), state: await debugStateOf(service), metrics: agentExposition(service),
    peers: peers.map(({ id, connected, rttMs }) => ({ id, connected, rttMs })), log: await readAgentLog(dataDirectory)
  }
}
