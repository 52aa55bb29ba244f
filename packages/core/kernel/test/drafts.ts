/** Entries, tokens and join plans from the arguments of text test commands. */
import { type NodeId, nodeId } from '@hivemind/base'
import type { Draft } from '@hivemind/control'
import type { JoinPlan } from '../src/index.ts'
import { addressOf, claimOf } from './disk.ts'

export type Settings = Readonly<Record<string, string>>
export type Args = readonly string[]

export const split = (text: string | undefined): Args => text === undefined || text === '' ? [] : text.split(',')
/** 64 hexadecimal digits in place of a real hash. */
export const hashOf = (secret: string): string => Buffer.from(secret).toString('hex').padEnd(64, '0').slice(0, 64)

export function draft (
  type: string,
  body: unknown,
  { session, sequence, reason = '', same }: Settings,
  at: number
): Draft {
  return {
    type, version: 1, txid: '7a', actor: 'operator', cause: '', reason, trace: '', session: session ?? '',
    sequence: session === undefined ? 0 : Number(sequence ?? 1) + (same === 'yes' ? 0 : at), body
  }
}

export const eventDraft = (event: string, settings: Settings, at: number): Draft =>
  draft('event-appended', { event, payload: null }, settings, at)

export const tokenOf = (id: string, { secret = id, uses = '1', expires = '9999999', voter }: Settings) =>
  ({ id, secretHash: hashOf(secret), role: '', uses: Number(uses), expiresAt: Number(expires), voter: voter === 'yes' })

export function planOf (id: string, settings: Settings): JoinPlan {
  const { via = '', name = id, token, secret = token ?? '', cluster = 'c1', voters = 'a,b,c' } = settings
  const { voter, version = '0.1.0', replaces, avoid } = settings
  const proof = { secretHash: hashOf(secret), cluster, voters: split(voters).map(one => nodeId(one) as NodeId) }
  return {
    addresses: split(via).map(addressOf), name, listen: claimOf(id).addresses, version, voter: voter === 'yes',
    ...(replaces === 'yes' && { replaces: true }), ...(avoid !== undefined && { avoid: split(avoid).map(nodeId) }),
    token: token === undefined ? null : { id: token, ...proof }
  }
}
