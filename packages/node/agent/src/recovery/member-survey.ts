/**
 * Before a recovery: asks the members that still run how much of the log they have. It connects with the identity of a
 * stopped survivor, which they admit, and sends a question that changes nothing.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { clusterId, HivemindError, type NodeId } from '@hivemind/base'
import type { Member } from '@hivemind/control'
import type { RecoveryPlan, Stamp } from '@hivemind/kernel'
import { type FrameProtocol, libp2pNet, type Net } from '@hivemind/net'
import { decodeFrame, encodeFrame } from '@hivemind/wire'
import { NO_HANDLERS } from '../membership/join-preflight.ts'
import type { Survivor } from './survivor.ts'

export interface Survey {
  /** Members that have applied entries after the last one of the plan, the longest log first. */
  readonly longer: ReadonlyArray<{ readonly id: NodeId; readonly name: string; readonly lastIndex: number }>
  /** Names of nodes that the plan excludes as lost, and that answered. */
  readonly running: readonly string[]
  /** Names of members that the plan keeps, and that did not answer. */
  readonly unreached: readonly string[]
}

const AT_ONCE = 64
/** A member that is connected answers within this time, and is asked at this interval. */
const ANSWER_MS = 3_000
const ASK_MS = 100

/** Ask all members of which the plan has no report. */
export async function surveyMembers({ identity, control }: Survivor, plan: RecoveryPlan): Promise<Survey> {
  const members = [...plan.lost, ...plan.others].flatMap(({ id }) => control.members.get(id) ?? [])
  const stamp: Stamp = { cluster: clusterId(plan.cluster.id), lineage: control.lineage, epoch: control.epoch }
  const applied = new Map<NodeId, number>()
  const onFrame = (from: NodeId, protocol: FrameProtocol, frame: Uint8Array): void => {
    const index = protocol === 'ask' ? appliedIndexIn(frame) : null
    if (index !== null) applied.set(from, index)
  }
  const net = libp2pNet({ identity, listen: [] })({ ...NO_HANDLERS, onFrame })
  await net.start()
  try {
    net.setPeers(members.map(({ id, addresses }) => ({ id, addresses, admitted: true, keepConnected: false })))
    const waiting = members.values()
    await Promise.all(
      Array.from({ length: AT_ONCE }, async () => {
        for (const member of waiting) await ask(net, member, stamp, () => applied.has(member.id))
      })
    )
  } finally {
    await net.stop()
  }
  return {
    longer: [...plan.lost, ...plan.others]
      .map(one => ({ ...one, lastIndex: applied.get(one.id) ?? 0 }))
      .filter(({ lastIndex }) => lastIndex > plan.survivor.lastIndex)
      .sort((one, other) => other.lastIndex - one.lastIndex),
    running: plan.lost
      .filter(({ id }) => applied.has(id))
      .map(({ name }) => name)
      .sort(),
    unreached: plan.others
      .filter(({ id }) => !applied.has(id))
      .map(({ name }) => name)
      .sort()
  }
}

async function ask(net: Net, { id, addresses }: Member, stamp: Stamp, hasAnswered: () => boolean): Promise<void> {
  for (const address of addresses) {
    if ((await net.connect(address).catch(() => undefined)) !== id) continue // The survey lists it as not reached.
    for (let waitedMs = 0; waitedMs < ANSWER_MS && !hasAnswered(); waitedMs += ASK_MS) {
      net.send(id, 'ask', encodeFrame(stamp, { protocol: 'ask', message: { type: 'where' } }))
      await delay(ASK_MS)
    }
    return
  }
}

function appliedIndexIn(frame: Uint8Array): number | null {
  try {
    const { framed } = decodeFrame('ask', frame)
    return framed.protocol === 'ask' && framed.message.type === 'here' ? framed.message.appliedIndex : null
  } catch (error) {
    if (error instanceof HivemindError) return null
    throw error
  }
}
