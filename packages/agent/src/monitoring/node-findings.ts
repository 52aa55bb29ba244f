/** What is wrong with this node itself, and with its managed processes. Pure. */
import { childrenOf, PROCESS } from '@hivemind/control'
import { factsOf } from '@hivemind/feed'
import type { Kernel } from '@hivemind/kernel'
import type { HttpsView } from '../http/https/port.ts'
import { readStatus } from '../processes/process-status.ts'
import type { Finding } from './finding.ts'

export function nodeFindings (node: string, diskFull: string | null, https: HttpsView | null): readonly Finding[] {
  const about = { role: '', object: `node/${node}` }
  return [
    ...diskFull === null ? [] : [{
      ...about, type: 'disk-full', severity: 'critical', cause: diskFull,
      remedy: `Free some space on ${node}. The agent goes on by itself.`
    } as const],
    ...https === null || https.problem === '' ? [] : [{
      ...about, type: 'https-closed', severity: 'warning', cause: `the HTTPS port is closed: ${https.problem}`,
      remedy: `On ${node}, choose another address or certificate: hivemind agent https on`
    } as const]
  ]
}

export function processFindings ({ control, feed, self }: Kernel): readonly Finding[] {
  const facts = factsOf(feed, self)?.facts ?? new Map<string, Uint8Array>()
  return childrenOf(control, self).flatMap(({ id, kind, name }): readonly Finding[] => {
    const status = kind === PROCESS ? readStatus(facts, id) : null
    return status?.state !== 'FAILED' ? [] : [{
      role: '', type: 'process-failed', object: `process/${name}`, severity: 'critical',
      cause: `process ${name} has failed: ${status.problem}`,
      remedy: `See hivemind process logs ${name} on its node. Then: hivemind process start ${name}`
    }]
  })
}
