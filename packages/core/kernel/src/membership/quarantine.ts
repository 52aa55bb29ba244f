/**
 * Quarantine: a voter whose disk went back in time, or whose history differs from the leader's, takes no part in Raft
 * and serves nothing. It may have forgotten votes and entries, and it cannot know which history is right.
 *
 * Pure. It asks the leader to take its vote away. That entry is committed without this node, so a majority of all
 * voters has the leader's history. Only then does it archive its disk, and join again as a learner that becomes a
 * voter. Without a majority the agent ends after a while, and people decide (docs/how-to/recovery.md).
 */
import { drawHex, type Index, type NodeId, ticks } from '@hivemind/base'
import { type Draft, stalePolicy } from '@hivemind/control'
import type { Effect } from '../effect.ts'
import { errorOf } from '../errors.ts'
import type { Input } from '../input.ts'
import type { Answer, AskMessage } from '../message.ts'
import type { Kernel, Quarantine } from '../state.ts'
import { memberAddresses } from './eviction.ts'
import { frameError } from './peer-authorization.ts'

/** One minute by default: long enough for the other voters to restart and elect a leader. */
const QUARANTINE_TICKS = 3_000
/** Between two requests. */
const RETRY_TICKS = 25
const DEADLINE_TICKS = 200

/** As the agent keeps it on disk. */
export interface QuarantineReason {
  readonly code: string
  readonly message: string
}

const CODES = ['HIVE_LOG_DIVERGED', 'HIVE_AGENT_CLONED', 'HIVE_DISK_RESTORED'] as const

export function enterQuarantine(kernel: Kernel, { code, message }: QuarantineReason): void {
  const error = errorOf(CODES.find(one => one === code) ?? 'HIVE_DISK_RESTORED', message)
  const isAllowed = stalePolicy(kernel.control) !== 'stop'
  kernel.phase = 'fenced'
  kernel.mode = 'follow'
  kernel.quarantine = {
    error,
    until: ticks(isAllowed ? QUARANTINE_TICKS : 0),
    step: 'resign',
    leader: null,
    resignedAt: 0 as Index,
    request: 0,
    nextAt: ticks(0)
  }
}

/** Everything that a node does in quarantine. */
export function stepQuarantine(kernel: Kernel, quarantine: Quarantine, input: Input): readonly Effect[] {
  const effects: Effect[] = []
  switch (input.type) {
    case 'tick':
    case 'idle':
      kernel.tick = ticks(kernel.tick + (input.type === 'idle' ? input.ticks : 1))
      quarantineTick(kernel, quarantine, effects)
      break
    case 'opened':
      kernel.open.add(input.peer)
      break
    case 'closed':
      kernel.open.delete(input.peer)
      if (quarantine.leader === input.peer) quarantine.leader = null
      break
    case 'frame':
      if (input.framed.protocol === 'ask' && frameError(kernel, input.from, input.stamp, 'ask') === null)
        handleAsk(kernel, quarantine, input.from, input.framed.message, effects)
      break
    case 'request': {
      const answer: Answer = { type: 'refused', error: quarantine.error }
      effects.push({ type: 'answer', lane: 'early', id: input.id, answer })
      break
    }
    case 'join-asked': {
      const error = errorOf('HIVE_NOT_MEMBER', `${kernel.name} has stopped: ${quarantine.error.message}`)
      effects.push({ type: 'join-reply', lane: 'early', id: input.id, reply: { type: 'refused', request: '', error } })
      break
    }
    case 'stopping':
      effects.push({ type: 'handed-over', lane: 'early' })
  }
  return effects
}

function quarantineTick(kernel: Kernel, quarantine: Quarantine, effects: Effect[]): void {
  if (kernel.tick > quarantine.until)
    return void effects.push({ type: 'fence', lane: 'early', error: quarantine.error })
  if (kernel.tick < quarantine.nextAt) return
  quarantine.nextAt = ticks(kernel.tick + RETRY_TICKS)
  const { leader, step } = quarantine
  if (leader === null || step === 'wait') {
    for (const to of leader === null ? kernel.open : [leader]) sendAsk(to, { type: 'where' }, effects)
  } else askLeader(kernel, quarantine, leader, effects)
}

/** How many ticks can pass before the next request or the end. */
export const idleTicksInQuarantine = ({ tick }: Kernel, { nextAt, until }: Quarantine): number =>
  Math.max(0, Math.min(nextAt - tick - 1, until - tick))

const sendAsk = (to: NodeId, message: AskMessage, effects: Effect[]): void => {
  effects.push({ type: 'send', lane: 'early', to, framed: { protocol: 'ask', message } })
}

function askLeader(kernel: Kernel, quarantine: Quarantine, leader: NodeId, effects: Effect[]): void {
  quarantine.request = kernel.nextRequestId++
  quarantine.nextAt = ticks(kernel.tick + DEADLINE_TICKS)
  const draft: Draft = {
    type: quarantine.step === 'resign' ? 'voter-unwanted' : 'voter-wanted',
    version: 1,
    txid: drawHex(kernel, 16),
    actor: `node:${kernel.name}`,
    cause: '',
    reason: quarantine.error.message,
    trace: '',
    session: '',
    sequence: 0,
    body: { member: kernel.self }
  }
  const request = { type: 'propose', drafts: [draft] } as const
  sendAsk(leader, { type: 'ask', id: quarantine.request, deadlineTicks: DEADLINE_TICKS, request }, effects)
}

function handleAsk(kernel: Kernel, quarantine: Quarantine, from: NodeId, message: AskMessage, effects: Effect[]): void {
  if (message.type === 'here') {
    if (message.leader !== quarantine.leader && quarantine.step !== 'wait') quarantine.nextAt = kernel.tick
    quarantine.leader = message.leader !== null && kernel.open.has(message.leader) ? message.leader : null
    const isExcluded = ![...message.voters, ...message.learners].includes(kernel.self)
    if (quarantine.step !== 'wait' || from !== message.leader || message.appliedIndex < quarantine.resignedAt) return
    if (isExcluded) nextStep(kernel, quarantine, 'return')
  } else if (message.type === 'answer' && message.id === quarantine.request) {
    handleAnswer(kernel, quarantine, message.answer, effects)
  }
}

function handleAnswer(kernel: Kernel, quarantine: Quarantine, answer: Answer, effects: Effect[]): void {
  const result = answer.type === 'proposed' ? answer.results[0] : undefined
  if (result?.type !== 'applied') {
    quarantine.leader = null
    quarantine.nextAt = ticks(kernel.tick + RETRY_TICKS)
  } else if (quarantine.step === 'resign') {
    quarantine.resignedAt = result.index
    nextStep(kernel, quarantine, 'wait')
  } else if (quarantine.step === 'return') {
    effects.push({ type: 'fence', lane: 'early', error: quarantine.error, rejoin: memberAddresses(kernel) })
  }
}

function nextStep(kernel: Kernel, quarantine: Quarantine, step: Quarantine['step']): void {
  quarantine.step = step
  quarantine.nextAt = kernel.tick
}
