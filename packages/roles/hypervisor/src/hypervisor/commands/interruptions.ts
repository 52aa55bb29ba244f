/** What a restart of the role's process, and its new settings, take away. Guests go on. Pure. */
import type { ProposedChange } from '@hivemind/role'
import type { Config } from '../config.ts'
import type { View } from '../view.ts'

const SESSIONS = 'ends open exec, console and forward sessions'

export function * interruptionsOf (
  change: ProposedChange<Config>, { vms }: Pick<View, 'vms'>, { lowPorts = [] }: Config
): Generator<string> {
  if (vms.size === 0) return
  if (change.type === 'stop') yield `${SESSIONS} with the guests of ${change.node}`
  if (change.type !== 'settings') return
  yield `${SESSIONS} with guests, on one node at a time`
  for (const port of lowPorts)
    if (!change.config.lowPorts?.includes(port)) yield `stops publishing port ${port} for any guest`
}
