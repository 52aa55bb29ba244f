/**
 * Chooses the settings for a rollback to the previous version of a role. The state has the settings from before the
 * release and the present ones. The log tells which of the differences came with the release.
 */
import type { PreviousVersion, Role } from '@hivemind/control'
import { History } from '../../../../history/history.ts'
import type { ProposedRole } from '../../../../roles/inspection/role-inspection.ts'
import type { LocalNode } from '../../../../status/local-node.ts'
import { isRefusedSettings } from './kept-setup.ts'
import { isSameValue, revertRelease, type Settings } from './settings.ts'

/** How many of a role's latest entries are searched for its release. */
const ENTRIES_MAX = 1_000
const INDEX_WAIT_MS = 5_000

/** The previous version of a role, if a request names exactly its code and its settings. */
export function requestedPrevious(
  { previous }: Role,
  source: Role['source'] | undefined,
  config: Settings | undefined
): PreviousVersion | undefined {
  return previous?.source.at === source?.at && isSameValue(previous?.config, config) ? previous : undefined
}

/**
 * Load the previous code with the settings that were changed since the release. If that code refuses one of them, the
 * setting gets its previous value, because a rollback must stay possible.
 *
 * @param describe - loads the previous code
 */
export async function describeRollback(
  node: LocalNode,
  role: Role,
  previous: PreviousVersion,
  describe: (config: Settings) => Promise<ProposedRole>
): Promise<ProposedRole> {
  const released = await releasedSettings(node, role)
  // Without the release's entry, any difference may have been made afterwards, so all present values stay.
  const wanted =
    released === null ? { ...previous.config, ...role.config } : revertRelease(previous.config, released, role.config)
  const names = new Set([...Object.keys(previous.config), ...Object.keys(wanted)])
  let changed = [...names].filter(name => !isSameValue(wanted[name], previous.config[name]))
  for (;;) {
    const entries = [...names].map(name => [name, (changed.includes(name) ? wanted : previous.config)[name]] as const)
    try {
      return await describe(Object.fromEntries(entries.filter(([, value]) => value !== undefined)))
    } catch (error) {
      if (!isRefusedSettings(error) || changed.length === 0) throw error
      const words = error.message.slice(role.id.length).split(/[^\w-]+/)
      const unnamed = changed.filter(name => !words.includes(name))
      changed = unnamed.length < changed.length ? unnamed : []
    }
  }
}

/** The settings with which the present code was released; null if the log of this node does not go back that far. */
async function releasedSettings(node: LocalNode, role: Role): Promise<Settings | null> {
  if (!(await node.objects.catchUp(role.changedIndex, INDEX_WAIT_MS))) return null
  let released: Settings | null = null
  let laterFrom = role.revision
  for (const entry of await new History(node).about(`role/${role.id}`, ENTRIES_MAX, role.changedIndex)) {
    if (entry.type !== 'role-enabled' && entry.type !== 'role-update-begun') continue
    const { from, source, config } = entry.body
    // An update that was aborted has the same base revision as a later entry.
    if (from >= laterFrom) continue
    if (source.at !== role.source.at) return released
    released = config
    laterFrom = from
  }
  return null
}
