/** What is wrong with this node itself, and with its managed processes. Pure. */
import { SLOW_FLUSH_MS } from '@hivemind/api/health'
import { LIMITS } from '@hivemind/base'
import { childrenOf, PROCESS } from '@hivemind/control'
import { factsOf } from '@hivemind/feed'
import { forgingRelays, type Kernel, unreachedLeader } from '@hivemind/kernel'
import { readStatus } from '../processes/process-status.ts'
import type { Finding } from './finding.ts'
import { finding } from './problem-types/index.ts'

/** Where the HTTPS port listens, and why it is closed; `problem` is empty while it is open. */
export interface HttpsState {
  readonly listen: string
  readonly certificate: string
  readonly problem: string
}

export function nodeFindings(node: string, diskFull: string | null, https: HttpsState | null): readonly Finding[] {
  const object = `node/${node}` as const
  return [
    ...(diskFull === null ? [] : [finding('disk-full', object, { node, shortage: diskFull })]),
    ...(https === null || https.problem === '' ? [] : [finding('https-closed', object, { node, why: https.problem })])
  ]
}

/** @param flushMs - what its recent flushes have typically taken; null if that is unknown */
export function slowDiskFindings({ name: node, self, control }: Kernel, flushMs: number | null): readonly Finding[] {
  if (flushMs === null || flushMs < SLOW_FLUSH_MS) return []
  return [finding('disk-slow', `node/${node}`, { node, isVoter: control.voters.includes(self) })]
}

/** File descriptors for the log, the API's clients, roles and managed processes. */
const OTHER_FILES = 256

/** @param limits - the text of /proc/self/limits of a node that is connected to all members */
export function openFileFindings(node: string, members: number, limits: string): readonly Finding[] {
  const allowed = Number(/^Max open files\s+(\d+)/m.exec(limits)?.[1] ?? Infinity)
  const needed = members * LIMITS.connectionsPerMember + OTHER_FILES
  return allowed >= needed ? [] : [finding('open-files', `node/${node}`, { node, allowed, needed, members })]
}

/** A forged log was sent to this node. */
export function relayFindings(kernel: Kernel): readonly Finding[] {
  const relays = forgingRelays(kernel)
  return relays.length === 0 ? [] : [finding('log-forged', `node/${kernel.name}`, { node: kernel.name, relays })]
}

/** This node gets the log through another one, and cannot send requests to the leader. */
export function cutOffFindings(kernel: Kernel): readonly Finding[] {
  const { name, pull, control, phase } = kernel
  const leader = unreachedLeader(kernel)
  if (leader === null || pull === null || phase !== 'member') return []
  const relay = control.members.get(pull.from)?.name ?? pull.from
  return [finding('relayed', `node/${name}`, { node: name, leader, relay }, { dependsOn: [`node/${leader}`] })]
}

export function processFindings({ control, feed, self }: Kernel): readonly Finding[] {
  const facts = factsOf(feed, self)?.facts ?? new Map<string, Uint8Array>()
  return childrenOf(control, self).flatMap(({ id, kind, name }): readonly Finding[] => {
    const status = kind === PROCESS ? readStatus(facts, id) : null
    if (status?.state !== 'FAILED') return []
    return [finding('process-failed', `process/${name}`, { name, why: status.problem })]
  })
}
