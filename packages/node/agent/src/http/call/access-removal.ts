/**
 * Removes a token or a person. The log refuses to remove a resource that has children, and a role can give one to any
 * resource. That must not keep an admin from revoking access, so the children lose their parent, as those of a removed
 * member do.
 */
import type { Written } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { childrenOf, expiryOfToken, PERSON_KIND, type Resource, TOKEN_KIND, tokensEndingWith } from '@hivemind/control'
import type { AnyCall } from './call.ts'
import { catchUp, type DraftOptions, draft, propose, proposeOne } from './write-commands.ts'

/** How often children are detached, while a role keeps adding or changing them. */
const ROUNDS_MAX = 3

export const grantsAccess = ({ kind }: Resource): boolean => kind === TOKEN_KIND || kind === PERSON_KIND

const hasCode = (error: unknown, code: string): boolean => error instanceof HivemindError && error.code === code

/**
 * The tokens expire before any child is touched, because no child can prevent that. If a role then adds children faster
 * than they are detached, a token stays in the list, but is revoked.
 *
 * @throws {HivemindError} HIVE_RESOURCE_CHANGED; HIVE_RESOURCE_PARENT if a person's children cannot be detached
 */
export async function removeAccess(call: AnyCall, resource: Resource, options: DraftOptions): Promise<Written> {
  const { id, kind } = resource
  const remove = (from: number): Promise<Written> =>
    proposeOne(call, draft(call, 'resource-removed', { id, from }, options))
  let expired: Written | undefined
  for (let round = 0; ; round++) {
    try {
      return await remove(round === 0 ? resource.version : (call.node.control().resources.get(id) ?? resource).version)
    } catch (error) {
      if (!hasCode(error, 'HIVE_RESOURCE_PARENT')) throw error
      if (round === ROUNDS_MAX && kind === TOKEN_KIND && expired !== undefined) return expired
      if (round === ROUNDS_MAX) throw error
    }
    if (round === 0) expired = await expireTokens(call, resource, options)
    await detachChildren(call, id, options)
  }
}

/** @returns the last entry; undefined if the resource stands for no token */
async function expireTokens(call: AnyCall, resource: Resource, options: DraftOptions): Promise<Written | undefined> {
  let written: Written | undefined
  for (const token of tokensEndingWith(call.node.control(), resource))
    written = await proposeOne(call, draft(call, 'resource-changed', expiryOfToken(token), options))
  return written
}

/** A child whose change is refused stays, and refuses the next removal. */
async function detachChildren(call: AnyCall, parent: string, options: DraftOptions): Promise<void> {
  await catchUp(call)
  for (const { id, name, definition, tags, keys, version: from } of childrenOf(call.node.control(), parent))
    await propose(call, [
      draft(call, 'resource-changed', { id, name, definition, tags, keys, from, parent: '' }, options)
    ])
  await catchUp(call)
}
