/** Frames that text tests send by name. Pure. */
import { clusterId, index, nodeId, term } from '@hivemind/base'
import type { Framed, Input } from '../src/index.ts'
import { addressOf } from './disk.ts'
import { hashOf } from './drafts.ts'
import { addressesSignature } from './json-tools.ts'

type Settings = Readonly<Record<string, string>>

export const FRAMES: Readonly<Record<string, Framed>> = {
  vote: {
    protocol: 'raft',
    message: {
      type: 'vote-request', term: term(99), lastIndex: index(99), lastTerm: term(99), pre: false, transfer: false,
      commit: index(0)
    }
  },
  'pre-vote': { protocol: 'raft', message: { type: 'vote-reply', term: term(4), granted: true, pre: true } },
  raft: {
    protocol: 'raft',
    message: { type: 'heartbeat', term: term(99), commit: index(0), context: 0, transfersOver: 0, lease: 0 }
  },
  append: {
    protocol: 'raft',
    message: {
      type: 'append-request', term: term(2), prevIndex: index(7), prevTerm: term(2), commit: index(7),
      entries: [{ index: index(8), term: term(2), kind: 'noop', payload: new Uint8Array(0) }]
    }
  },
  ask: { protocol: 'ask', message: { type: 'where' } },
  swim: { protocol: 'swim', message: { type: 'ping', sequence: 1, incarnation: 1, updates: [] } }
}

/** The reply of a member that has applied much more: `here=b,c leader=b`. */
export const hereFrame = ({ here = '', leader }: Settings): Framed => ({
  protocol: 'ask',
  message: {
    type: 'here', leader: leader === undefined ? null : nodeId(leader), term: term(99), appliedIndex: index(99),
    voters: here.split(',').map(nodeId), learners: []
  }
})

/** A member passes on a join request, with what the log shows of a token: `token=t1 signed=no`. */
export function admitFrame (id: string, { token = '', signed }: Settings): Framed {
  const claim = { id: nodeId(id), name: id, addresses: [addressOf(id)], version: '0.1.0' }
  const proof = { id: token, secretHash: hashOf(token), ...signed === 'yes' && { signature: new Uint8Array(64) } }
  const message = { type: 'join', cluster: clusterId('c1'), claim, voter: true, token: proof } as const
  const request = { type: 'admit', from: claim.id, message } as const
  return { protocol: 'ask', message: { type: 'ask', id: 1, deadlineTicks: 100, request } }
}

/** Advertised addresses of the sender or of `of=`, signed with that node's key or with the one of `key=`. */
export function addressesFrame (from: string, settings: Settings): Framed {
  const { of = from, key = of, boot = '1', at = '', cluster = 'c1', proves } = settings
  const advertised = {
    cluster: clusterId(cluster), member: nodeId(of), boot: Number(boot), addresses: [at], version: '0.1.0'
  }
  const signed = { advertised, signature: addressesSignature(nodeId(key), advertised) }
  const acknowledged = { boot: 0, term: term(Number(proves)), index: index(Number(proves)) }
  const more = proves === undefined ? {} : { acknowledged }
  return { protocol: 'swim', message: { type: 'whereabouts', incarnation: 2 ** 20, signed, ...more } }
}

/** Publish one fact, or delete it if it has no value. */
export const publishInput = ([key = '', value = '']: readonly string[], topic?: string): Input => ({
  type: 'publish', facts: [{ key, value: value === '' ? null : new TextEncoder().encode(value) }],
  ...topic === undefined ? {} : { topic }
})
