/** The actor of an entry: the member that sent it is known for certain, so the leader names it. Pure. */
import type { NodeId } from '@hivemind/base'
import type { Request } from '../message.ts'
import type { Kernel } from '../state.ts'

/** Longest account or role before the name of a member, in characters. */
const WHO_MAX = 128

/** The request of a member, whose drafts end with `@` and its name. */
export function withActors({ control }: Kernel, from: NodeId, request: Request): Request {
  if (request.type !== 'propose') return request
  const name = control.members.get(from)?.name ?? from
  const drafts = request.drafts.map(draft =>
    isNamed(draft.actor, name)
      ? draft
      : { ...draft, actor: `${draft.actor.replace(/@[^@]*$/, '').slice(0, WHO_MAX)}@${name}` }
  )
  return { ...request, drafts }
}

const isNamed = (actor: string, name: string): boolean => actor.endsWith(`@${name}`) || actor === `node:${name}`
