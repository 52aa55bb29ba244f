/** Warnings about what a role loses when a command replaces its entry. Each completes "this will ...". */
import type { Role } from '@hivemind/api'

/** A running update is no part of the entry that enables a role. */
export const cancelledUpdate = ({ name, update }: Role): string[] =>
  update === null ? [] : [`cancel the running update of ${name} to ${update.version}`]

/** @param member - the only node on which it is disabled */
export function lostByDisabling(role: Role, member: string | undefined): string[] {
  const { config, members, selector } = role
  if (member === undefined) return Object.keys(config).length === 0 ? [] : ['forget its settings']
  const isOpen = selector !== null || members.length === 0
  return [
    ...cancelledUpdate(role),
    ...(isOpen ? ['restrict it to its other current nodes, so that new nodes do not get it'] : [])
  ]
}

/** What the role had, and loses because `role enable` does not repeat it. */
export function lostByEnabling(before: Role, now: { members: string[]; selector: string; user?: string }): string[] {
  const nodes = before.selector === null ? before.members.join(', ') : `nodes with ${before.selector}`
  const isWidened = nodes !== '' && now.members.length === 0 && now.selector === ''
  return [
    ...(isWidened ? [`run ${before.name} on all nodes and not only on ${nodes}, since --on and -l are missing`] : []),
    ...(before.user !== null && now.user === undefined
      ? [`run ${before.name} as the agent and not as ${before.user}, since --user is missing`]
      : []),
    ...cancelledUpdate(before)
  ]
}
