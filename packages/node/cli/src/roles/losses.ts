/** What a role loses when a command replaces its entry. Each text completes "this will ...". */
import type { Role } from '@hivemind/api'

/** A running update is no part of the entry that enables a role. */
export const cancelledUpdate = ({ name, update }: Role): string[] =>
  update === null ? [] : [`cancel the running update of ${name} to ${update.version}`]

/**
 * @param member - the only node on which it is disabled
 * @param isKept - whether the cluster keeps the setup of a disabled role
 */
export function lostByDisabling(role: Role, member: string | undefined, isKept: boolean): string[] {
  const { config, members, selector, user } = role
  const isOpen = selector !== null || members.length === 0
  if (member !== undefined)
    return [
      ...cancelledUpdate(role),
      ...(isOpen ? ['restrict it to its other current nodes, so that new nodes do not get it'] : [])
    ]
  const parts = [
    ...(Object.keys(config).length === 0 ? [] : ['settings']),
    ...(user === null ? [] : ['account']),
    ...(selector === null && members.length === 0 ? [] : ['nodes'])
  ]
  if (isKept || parts.length === 0) return []
  return [`forget its ${parts.join(', ')}, which are kept only after hivemind upgrade finish`]
}
