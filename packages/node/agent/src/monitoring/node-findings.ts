/** What is wrong with this node itself, and with its managed processes. Pure. */
import { LIMITS } from '@hivemind/base'
import { childrenOf, PROCESS } from '@hivemind/control'
import { factsOf } from '@hivemind/feed'
import { forgingRelays, type Kernel, unreachedLeader } from '@hivemind/kernel'
import { readStatus } from '../processes/process-status.ts'
import type { Finding } from './finding.ts'
import { finding } from './problem-types/index.ts'

/** Where the HTTPS port listens, and why it is closed; `problem` is empty while it is open. */
export interface HttpsState { readonly listen: string, readonly certificate: string, readonly problem: string }

export function nodeFindings (node: string, diskFull: string | null, https: HttpsState | null): readonly Finding[] {
  const about = { role: '', object: `node/${node}` }
  return [
    ...diskFull === null ? [] : [{
      ...about, type: 'disk-full', severity: 'critical', cause: diskFull,
      remedy: `Free some space on ${node}. The agent goes on by itself.`
    } as const],
    ...https === null || https.problem === '' ? [] : [{
      ...about, type: 'https-closed', severity: 'warning', cause: `the HTTPS port is closed: ${https.problem}`,
      remedy: `On ${node}, choose another address or certificate: hivemind agent https on OPTIONS`
    } as const]
  ]
}

/** File descriptors for the log, the API's clients, roles and managed processes. */
const OTHER_FILES = 256

/** @param limits - the text of /proc/self/limits of a node that is connected to all members */
export function openFileFindings (node: string, members: number, limits: string): readonly Finding[] {
  const allowed = Number(/^Max open files\s+(\d+)/m.exec(limits)?.[1] ?? Infinity)
  const needed = members * LIMITS.connectionsPerMember + OTHER_FILES
  return allowed >= needed ? [] : [{
    role: '', type: 'open-files', object: `node/${node}`, severity: 'warning',
    cause: `${node} may open ${allowed} files, and needs up to ${needed} for connections to ${members} members`,
    remedy: `Raise the hard limit on ${node} (LimitNOFILE of its unit, or ulimit -Hn), and restart its agent`
  }]
}

/** A forged log was sent to this node. */
export function relayFindings (kernel: Kernel): readonly Finding[] {
  const relays = forgingRelays(kernel).join(', ')
  return relays === '' ? [] : [{
    role: '', type: 'log-forged', object: `node/${kernel.name}`, severity: 'critical', afterMs: 0,
    cause: `${kernel.name} got a log from ${relays} that no voter signed, and did not use it`,
    remedy: 'One of these nodes, or a relay behind it, runs a changed program. Find it, then: hivemind node remove NODE'
  }]
}

/** This node gets the log through another one, and cannot send requests to the leader. */
export function cutOffFindings (kernel: Kernel): readonly Finding[] {
  const { name, pull, control, phase } = kernel
  const leader = unreachedLeader(kernel)
  if (leader === null || pull === null || phase !== 'member') return []
  const relay = control.members.get(pull.from)?.name ?? pull.from
  return [finding('relayed', `node/${name}`, { node: name, leader, relay })]
}

export function processFindings ({ control, feed, self }: Kernel): readonly Finding[] {
  const facts = factsOf(feed, self)?.facts ?? new Map<string, Uint8Array>()
  return childrenOf(control, self).flatMap(({ id, kind, name }): readonly Finding[] => {
    const status = kind === PROCESS ? readStatus(facts, id) : null
    return status?.state !== 'FAILED' ? [] : [{
      role: '', type: 'process-failed', object: `process/${name}`, severity: 'critical',
      cause: `process ${name} has failed: ${status.problem}`,
      remedy: `Read its output (hivemind process logs ${name}). Then: hivemind process start ${name}`
    }]
  })
}
