/** Finds the members and resources that a call names, for the handlers of several nouns. */
import { errorOf } from '@hivemind/api/internal'
import { didYouMean, HivemindError } from '@hivemind/base'
import type { Control } from '@hivemind/control'
import type { MemberView } from '@hivemind/kernel'
import type { AnyCall } from './call.ts'
import { catchUp } from './write-commands.ts'

/**
 * Find a member by name or id. If it is unknown here, catch up with the log and try again.
 *
 * @throws {HivemindError} HIVE_NOT_FOUND
 */
export async function memberNamed(call: AnyCall, name: string): Promise<MemberView> {
  const known = findMember(call, name)
  if (known !== undefined) return known
  await catchUp(call)
  const found = findMember(call, name)
  if (found !== undefined) return found
  throw unknownMember(call, name)
}

/** Find a member in the local state, by its ID or by its name in upper or lower case. */
export function findMember({ node }: Pick<AnyCall, 'node'>, name: string): MemberView | undefined {
  const { members } = node.view()
  return (
    members.find(member => member.name === name) ??
    members.find(member => member.id === name) ??
    members.find(member => member.name === name.toLowerCase())
  )
}

/** The error for an unknown member. It mentions a former member of that name. */
export function unknownMember({ node }: Pick<AnyCall, 'node'>, name: string): HivemindError {
  const gone = node.view().tombstones.findLast(tombstone => tombstone.name === name || tombstone.id === name)
  const history =
    gone === undefined
      ? ''
      : `; a member with that name ${gone.how === 'left' ? 'left' : 'was removed'} at index ${gone.index}`
  return new HivemindError(
    errorOf('HIVE_NOT_FOUND', `there is no member "${name}"${history}`, {
      hint: 'List members: hivemind node list.'
    })
  )
}

export const unknownRole = ({ roles }: Pick<Control, 'roles'>, name: string): HivemindError =>
  new HivemindError(
    errorOf('HIVE_NOT_FOUND', `no role "${name}" is enabled${didYouMean(name, [...roles.keys()])}`, {
      hint: 'List them: hivemind role list.'
    })
  )
