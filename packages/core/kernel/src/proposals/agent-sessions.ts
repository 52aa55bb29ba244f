/**
 * Sessions of agents, which number the commands that they send for themselves and for clients without a session.
 *
 * Pure. The log shows all numbers in use. So the name of a session says whose it is, and the leader refuses commands of
 * others in it: they would take the next number, and the owner's next command would seem to be applied already. The
 * leader cannot tell an agent from the clients of that agent, so the API refuses these names too.
 */
import type { ErrorDetails, NodeId } from '@hivemind/base'
import { type Draft, errorFromCode } from '@hivemind/control'
import type { Kernel, Requester } from '../state.ts'

/** With a node ID of 52 characters, the name is as long as the log allows. */
const DIGITS = 11

/** @param digits - random hexadecimal digits of this process start */
export const agentSession = (self: NodeId, digits: string): string => `${self}.${digits.slice(0, DIGITS)}`

/** Whose session it is; null for that of a client, or of an agent of release 0.1.0. */
export const ownerOf = (session: string): NodeId | null =>
  session.at(-DIGITS - 1) === '.' ? (session.slice(0, -DIGITS - 1) as NodeId) : null

/** The ID of an Ed25519 key, which every node has. */
const NODE_ID = /^12D3KooW[A-Za-z0-9]{44}$/

/** Only the form counts, because the node may join later, or may have joined while this one is behind. */
export function isAgentSession(session: string): boolean {
  const owner = ownerOf(session)
  return owner !== null && NODE_ID.test(owner)
}

/** Leader: why a requester may not send commands in a session; null when it may. */
export function sessionError(
  { self, control }: Kernel,
  requester: Requester,
  { session }: Pick<Draft, 'session'>
): ErrorDetails | null {
  const owner = ownerOf(session)
  const from = requester.type === 'peer' ? requester.peer : self
  if (owner === null || owner === from || !control.members.has(owner)) return null
  return errorFromCode('HIVE_FACT_RESERVED', `${from} tried to write in a session of ${owner}`)
}
