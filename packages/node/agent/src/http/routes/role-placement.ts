/** The nodes of a role: chosen by name and tags, and fewer when it is disabled on one. */
import { errorOf } from '@hivemind/api'
import { HivemindError, type NodeId, parseSelector, selects } from '@hivemind/base'
import { type EntryBodies, everyoneRuns, type Placement, type Role, runsOn } from '@hivemind/control'
import type { Call } from '../service.ts'
import { catchUp, memberNamed } from '../write-commands.ts'

type AnyCall = Pick<
  Call<'role-enable' | 'role-disable'>,
  'node' | 'deadlineMs' | 'request' | 'stopping' | 'readIndex' | 'caller'
>

/**
 * The members that a role is enabled on. It keeps a selector alone, so that it applies to later members and tags. With
 * names, or while a member of an earlier release would not understand it, it selects among the present members.
 */
export async function choosePlacement (
  call: AnyCall, { members: names, selector: text }: Pick<Call<'role-enable'>['body'], 'members' | 'selector'>
): Promise<Placement> {
  const members: NodeId[] = []
  for (const name of names) members.push((await memberNamed(call, name)).id)
  const selector = parseSelector(text)
  await catchUp(call)
  if (selector.length === 0) return { members: [...new Set(members)] }
  if (names.length === 0 && everyoneRuns(call.node.control(), '0.1.1'))
    return { members: [], selector: text.trim() }
  const found = [...call.node.control().members.values()]
    .filter(({ id, tags = {} }) => (members.length === 0 || members.includes(id)) && selects(selector, tags))
  if (found.length > 0) return { members: found.map(({ id }) => id) }
  throw new HivemindError(errorOf('HIVE_NOT_FOUND', `no node has the tags ${text}`, {
    hint: 'See tags: hivemind node list; set them: hivemind node tag NAME KEY=VALUE.'
  }))
}

/** The entry that enables a role as it is, on other members. */
export function withPlacement (role: Role, placement: Placement): EntryBodies['role-enabled'] {
  const {
    id, revision, selector: _selector, update: _update, previous: _previous, changedIndex: _index, changedAt: _at,
    grantedIndex: _granted, ...rest
  } = role
  return { ...rest, role: id, from: revision, ...placement }
}

/** Disable a role on one member only. Its other present members are named from then on. */
export async function withoutMember (
  call: AnyCall, role: Role, name: string
): Promise<EntryBodies['role-enabled']> {
  const { id } = await memberNamed(call, name)
  const control = call.node.control()
  const named = role.members.length > 0 && role.selector === undefined
  const all = named ? role.members : [...control.members.keys()].filter(one => runsOn(control, role, one))
  const members = all.filter(one => one !== id)
  if (members.length > 0 && members.length < all.length) return withPlacement(role, { members })
  const called = role.id
  throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', members.length === 0
    ? `${name} is the only node with role ${called}`
    : `role ${called} is not enabled on ${name}`, { hint: `Disable it everywhere: hivemind role disable ${called}.` }))
}
