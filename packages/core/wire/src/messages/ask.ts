/** Requests to the leader and their answers (proto/ask.proto). */
import { LIMITS } from '@hivemind/base'
import type { Answer, AskMessage, ProposeResult, Request } from '@hivemind/kernel'
import { fromDraft, toDraft } from '../envelope.ts'
import { malformed } from '../errors.ts'
import {
  count,
  epochField,
  indexField,
  learners,
  list,
  name,
  node,
  nodeOrNull,
  required,
  termField,
  truncate
} from '../fields.ts'
import type { hivemind } from '../generated/messages.js'
import { fromErrorDetails, toErrorDetails } from './error-details.ts'
import { fromJoinReply, fromJoinRequest, toJoinReply, toJoinRequest } from './join.ts'

type Raw = hivemind.AskFrame.$Properties

/** The longest deadline that fits the field: 2.7 years. */
const DEADLINE_TICKS_MAX = 0xffff_ffff
/** The error messages of one answer. The other half of the frame has room for the longest hints. */
const MESSAGES_BYTES_MAX = LIMITS.frameBytesMax / 2

export function fromAsk(message: AskMessage): Raw {
  switch (message.type) {
    case 'ask': {
      const deadlineTicks = Math.min(message.deadlineTicks, DEADLINE_TICKS_MAX)
      return { ask: { id: message.id, deadlineTicks, ...fromRequest(message.request) } }
    }
    case 'answer':
      return { answer: { id: message.id, ...fromAnswer(message.answer) } }
    case 'where':
      return { where: {} }
    case 'here':
      return { here: { ...message, voters: [...message.voters], learners: [...message.learners] } }
  }
}

/** @throws {HivemindError} HIVE_WIRE_* */
export function toAsk(raw: Raw): AskMessage {
  if (raw.ask != null) {
    const deadlineTicks = count(raw.ask.deadlineTicks, 'deadline', DEADLINE_TICKS_MAX)
    return { type: 'ask', id: count(raw.ask.id, 'ask id'), deadlineTicks, request: toRequest(raw.ask) }
  }
  if (raw.answer != null) return { type: 'answer', id: count(raw.answer.id, 'answer id'), answer: toAnswer(raw.answer) }
  if (raw.where != null) return { type: 'where' }
  if (raw.here != null) return toHere(raw.here)
  throw malformed('the ask frame has no message')
}

const toHere = (raw: hivemind.Here.$Properties): AskMessage => ({
  type: 'here',
  leader: nodeOrNull(raw.leader, 'leader'),
  term: termField(raw.term, 'term'),
  appliedIndex: indexField(raw.appliedIndex, 'applied index'),
  // Includes the outgoing voters while a joint configuration is in force.
  voters: list(raw.voters, 'voters', LIMITS.votersMax * 2, node),
  learners: learners(raw.learners, 'learners')
})

function fromRequest(request: Request): Omit<hivemind.Ask.$Properties, 'id' | 'deadlineTicks'> {
  switch (request.type) {
    case 'propose':
      return { propose: { drafts: list(request.drafts, 'drafts', LIMITS.appendEntriesMax, fromDraft) } }
    case 'read-index':
      return { readIndex: request.lastReadOf === undefined ? {} : { lastReadOf: request.lastReadOf } }
    case 'transfer':
      return { transfer: { to: request.to } }
    case 'admit':
      return { admit: { from: request.from, message: fromJoinRequest(request.message) } }
  }
}

function toRequest(raw: hivemind.Ask.$Properties): Request {
  if (raw.propose != null) {
    return { type: 'propose', drafts: list(raw.propose.drafts, 'drafts', LIMITS.appendEntriesMax, toDraft) }
  }
  if (raw.readIndex != null) {
    const lastReadOf = nodeOrNull(raw.readIndex.lastReadOf, 'reading member')
    return { type: 'read-index', ...(lastReadOf === null ? {} : { lastReadOf }) }
  }
  if (raw.transfer != null) return { type: 'transfer', to: nodeOrNull(raw.transfer.to, 'transfer target') }
  if (raw.admit != null) {
    const { from, message } = raw.admit
    return { type: 'admit', from: node(from, 'new node'), message: toJoinRequest(required(message, 'join request')) }
  }
  throw malformed('the ask message has no request')
}

function fromAnswer(answer: Answer): Omit<hivemind.Answer.$Properties, 'id'> {
  switch (answer.type) {
    case 'proposed': {
      const messageBytesMax = Math.floor(MESSAGES_BYTES_MAX / answer.results.length)
      return { proposed: { results: answer.results.map(result => fromProposed(result, messageBytesMax)) } }
    }
    case 'read-index':
      return { readIndex: answer }
    case 'transferred':
      return { transferred: { leader: answer.leader } }
    case 'admitted':
      return { admitted: fromJoinReply(answer.reply) }
    case 'refused':
      return { refused: fromErrorDetails(answer.error) }
  }
}

function toAnswer(raw: hivemind.Answer.$Properties): Answer {
  if (raw.proposed != null) {
    return { type: 'proposed', results: list(raw.proposed.results, 'results', LIMITS.appendEntriesMax, toProposed) }
  }
  if (raw.readIndex != null) {
    const { index, lastReadTicks } = raw.readIndex
    const more = lastReadTicks == null ? {} : { lastReadTicks: count(lastReadTicks, 'ticks since a read') }
    return { type: 'read-index', index: indexField(index, 'read index'), ...more }
  }
  if (raw.transferred != null) return { type: 'transferred', leader: node(raw.transferred.leader, 'leader') }
  if (raw.admitted != null) return { type: 'admitted', reply: toJoinReply(raw.admitted) }
  if (raw.refused != null) return { type: 'refused', error: toErrorDetails(raw.refused) }
  throw malformed('the answer message is empty')
}

function fromProposed(result: ProposeResult, messageBytesMax: number): hivemind.ProposedDraft.$Properties {
  if (result.type === 'applied') return { applied: result }
  return { refused: fromErrorDetails({ ...result.error, message: truncate(result.error.message, messageBytesMax) }) }
}

function toProposed(raw: hivemind.ProposedDraft.$Properties): ProposeResult {
  if (raw.refused != null) return { type: 'refused', error: toErrorDetails(raw.refused) }
  const { index, term, epoch, txid, repeated } = required(raw.applied, 'result of a draft')
  return {
    type: 'applied',
    index: indexField(index, 'index'),
    term: termField(term, 'term'),
    epoch: epochField(epoch, 'epoch'),
    txid: name(txid, 'txid'),
    ...(repeated === true && { repeated })
  }
}
