/**
 * Chooses the holders of a role whose answer about an image the client believes. A compromised node could report the
 * hash of any image, and all other nodes would then run that image. So a pull or an upload goes to a node that the
 * caller trusts anyway, or to two nodes whose answers must agree.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Client } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { errorOf } from '../errors.ts'

/** Lets one node pull or receive the image, and returns its answer. Without `on`, the agent chooses the node. */
export type Receive = (on: string | undefined) => Promise<unknown>

interface Receiver {
  readonly name: string
  readonly isVoter: boolean
}

/** @throws {HivemindError} HIVE_CLI_IMAGE_DISPUTED, and the errors of `receive` */
export async function crossChecked(client: Client, role: string, receive: Receive): Promise<unknown> {
  let first: { readonly name: string; readonly answer: unknown } | null = null
  for (const { name, isVoter } of await findReceivers(client, role)) {
    let answer: unknown
    try {
      answer = await receive(name)
    } catch (error) {
      if (isElsewhere(error)) continue
      throw error
    }
    if (isVoter || (first !== null && isDeepStrictEqual(answer, first.answer))) return answer
    if (first !== null) {
      const message = `the ${role}s ${first.name} and ${name} do not agree on the content of the image`
      throw new HivemindError(errorOf('HIVE_CLI_IMAGE_DISPUTED', message))
    }
    first = { name, answer }
  }
  return first === null ? await receive(undefined) : first.answer
}

/**
 * The nodes to ask, with the voters first, whose answer needs no confirmation. The list is empty if there is no choice,
 * or if the caller's own agent holds the role: the caller has trusted that node with its token already.
 */
async function findReceivers(client: Client, roleName: string): Promise<readonly Receiver[]> {
  const role = (await client.call('role-list')).items.find(({ name }) => name === roleName)
  const holders = role?.holding.filter(({ reachable }) => reachable) ?? []
  if (role?.here !== null || holders.length < 2) return []
  const voters = new Set((await client.members()).filter(({ raft }) => raft === 'voter').map(({ id }) => id))
  return holders
    .map(({ id, name }) => ({ name, isVoter: voters.has(id), lot: Math.random() }))
    .sort((one, other) => Number(other.isVoter) - Number(one.isVoter) || one.lot - other.lot)
}

/** Whether the request never reached the role, so that it is safe to send it again. */
export const isElsewhere = (error: unknown): boolean =>
  error instanceof HivemindError && error.code === 'HIVE_ROLE_ELSEWHERE' && error.details.changed === 'no'
