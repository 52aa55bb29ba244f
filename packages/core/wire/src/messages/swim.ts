/** Messages of failure detection (proto/swim.proto). Source: SWIM 3.1, 4.1. */
import type { Acknowledged, SwimFrameMessage } from '@hivemind/kernel'
import { type Accusation, BOOTS_MAX, INCARNATION_MAX, type SwimMessage, UPDATES_MAX, type Update } from '@hivemind/swim'
import { BOUNDS } from '../bounds.ts'
import { malformed } from '../errors.ts'
import { count, enumField, indexField, list, node, termField } from '../fields.ts'
import type { hivemind } from '../generated/messages.js'
import { fromSignedAddress, toSignedAddress } from './advertised-address.ts'

type Raw = hivemind.SwimFrame.$Properties

const STATUSES = ['suspect', 'dead', 'left', 'stopped'] as const

export function fromSwim(message: SwimFrameMessage): Raw {
  const { incarnation, type } = message
  if (type === 'report') return { incarnation, report: { accusations: [...message.accusations] } }
  if (type === 'whereabouts') {
    const { signed, acknowledged } = message
    return { incarnation, whereabouts: fromSignedAddress(signed), ...(acknowledged && { acknowledged }) }
  }
  const gossip = {
    incarnation,
    updates: message.updates.map(update => ({ ...update, word: STATUSES.indexOf(update.status) }))
  }
  switch (type) {
    case 'ping':
      return { ...gossip, ping: { sequence: message.sequence } }
    case 'ack':
      return { ...gossip, ack: { sequence: message.sequence } }
    case 'ping-request':
      return { ...gossip, pingRequest: { sequence: message.sequence, target: message.target } }
    case 'ping-answer': {
      const { sequence, target, heard } = message
      return { ...gossip, pingAnswer: { sequence, target, heard } }
    }
  }
}

/** @throws {HivemindError} HIVE_WIRE_MALFORMED, HIVE_WIRE_RANGE, HIVE_WIRE_TOO_LARGE */
export function toSwim(raw: Raw): SwimFrameMessage {
  const incarnation = incarnationField(raw.incarnation)
  if (raw.report != null) {
    const accusations = list(raw.report.accusations, 'accusations', BOUNDS.accusationsMax, toAccusation)
    return { type: 'report', incarnation, accusations }
  }
  if (raw.whereabouts != null) {
    const acknowledged = raw.acknowledged == null ? {} : { acknowledged: toAcknowledged(raw.acknowledged) }
    return { type: 'whereabouts', incarnation, signed: toSignedAddress(raw.whereabouts), ...acknowledged }
  }
  return { ...toBody(raw), incarnation, updates: list(raw.updates, 'updates', UPDATES_MAX, toUpdate) }
}

const toAcknowledged = ({ boot, term, index }: hivemind.Acknowledged.$Properties): Acknowledged => ({
  boot: count(boot, 'boot', BOOTS_MAX - 1),
  term: termField(term, 'term'),
  index: indexField(index, 'index')
})

const incarnationField = (value: number | null | undefined): number => count(value, 'incarnation', INCARNATION_MAX)

type Body = SwimMessage extends infer One
  ? One extends SwimMessage
    ? Omit<One, 'incarnation' | 'updates'>
    : never
  : never

function toBody({ ping, ack, pingRequest, pingAnswer }: Raw): Body {
  if (ping != null) return { type: 'ping', sequence: count(ping.sequence, 'sequence') }
  if (ack != null) return { type: 'ack', sequence: count(ack.sequence, 'sequence') }
  if (pingRequest != null) {
    const { sequence, target } = pingRequest
    return { type: 'ping-request', sequence: count(sequence, 'sequence'), target: node(target, 'target') }
  }
  if (pingAnswer != null) {
    const { sequence, target, heard } = pingAnswer
    return {
      type: 'ping-answer',
      sequence: count(sequence, 'sequence'),
      target: node(target, 'target'),
      heard: heard === true
    }
  }
  throw malformed('the swim frame has no message')
}

const toUpdate = ({ subject, word, incarnation, witness }: hivemind.SwimUpdate.$Properties): Update => ({
  subject: node(subject, 'subject'),
  status: enumField(word, 'status', STATUSES),
  incarnation: incarnationField(incarnation),
  witness: node(witness, 'witness')
})

const toAccusation = (raw: hivemind.Accusation.$Properties): Accusation => ({
  subject: node(raw.subject, 'subject'),
  incarnation: incarnationField(raw.incarnation),
  unreachable: raw.unreachable === true,
  missed: count(raw.missed, 'missed probes'),
  denied: count(raw.denied, 'denials'),
  silentTicks: count(raw.silentTicks, 'silent ticks'),
  connected: raw.connected === true,
  ...(raw.stopped === true ? { stopped: true } : {})
})
