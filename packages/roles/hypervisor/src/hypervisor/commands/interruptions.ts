/** What a restart of the role's process, and its new settings, take away. Guests go on. Pure. */
import type { ProposedChange } from '@hivemind/role'
import type { Config } from '../config.ts'
import type { View } from '../view.ts'

const SESSIONS = 'ends open exec, console and forward sessions'

/** Any node may answer for the one that stops, so this reads the guests of the whole cluster. */
function runsGuests(node: string, { vms, net }: Pick<View, 'vms' | 'net'>): boolean {
  const id = net.members.find(({ name }) => name === node)?.id
  return [...vms.values()].some(({ parent, definition }) => parent === id && definition['wanted'] === 'running')
}

export function* interruptionsOf(
  change: ProposedChange<Config>,
  { vms, net }: Pick<View, 'vms' | 'net'>,
  { lowPorts = [] }: Config
): Generator<string> {
  if (vms.size === 0) return
  if (change.type === 'stop' && runsGuests(change.node, { vms, net }))
    yield `${SESSIONS} with the guests of ${change.node}`
  if (change.type !== 'settings') return
  yield `${SESSIONS} with guests, on one node at a time`
  for (const port of lowPorts)
    if (!change.config.lowPorts?.includes(port)) yield `stops publishing port ${port} for any guest`
}
