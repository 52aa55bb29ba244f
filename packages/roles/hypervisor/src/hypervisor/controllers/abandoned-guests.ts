/** What the guests and volumes of a node lose when it is no hypervisor any more. Pure. */
import type { ProposedChange } from '@hivemind/role'
import type { View } from '../view.ts'

const NAMES_SHOWN = 5

export function abandonedGuests(change: ProposedChange, { vms, net }: Pick<View, 'vms' | 'net'>): readonly string[] {
  if (change.type !== 'disabled') return []
  const byNode = Map.groupBy(vms.values(), ({ parent }) => parent)
  const leaving = new Set(change.nodes)
  return net.members
    .filter(({ name, reachable }) => reachable && leaving.has(name))
    .flatMap(({ id, name }) => {
      const names = (byNode.get(id) ?? []).map(row => row.name).sort()
      if (names.length === 0) return []
      const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : ''
      const advice = change.isLast ? '' : `; to move them first: hivemind node drain ${name}`
      return `leaves ${names.slice(0, NAMES_SHOWN).join(', ')}${more} on ${name} without a hypervisor${advice}`
    })
}
