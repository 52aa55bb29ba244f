/** What a Raft message proves about the disk of its sender. Pure. */
import type { Index } from '@hivemind/base'
import type { Message } from '@hivemind/raft'
import type { ProvenEntry } from '../state.ts'

/** The last entry of its term that the sender certainly has on disk; null when not even the term is certain. */
export function provenEntry(message: Message): ProvenEntry | null {
  const { term } = message
  switch (message.type) {
    case 'append-reply':
      return message.success ? { term, index: message.index } : null
    case 'vote-reply':
      return message.granted && !message.pre ? { term, index: NONE } : null
    case 'vote-request':
      return message.pre ? null : { term, index: NONE }
    default:
      return null
  }
}

const NONE = 0 as Index

export const isLater = (one: ProvenEntry, other: ProvenEntry): boolean =>
  one.term > other.term || (one.term === other.term && one.index > other.index)
