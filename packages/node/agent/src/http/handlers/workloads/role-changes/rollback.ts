/**
 * Chooses the settings for a rollback to the previous version of a role. The state has the settings from before the
 * release and the present ones. The log tells which of the differences came with the release. A setting that protects
 * something keeps its present value in any case.
 */

import type { PreviousVersion, Role } from '@hivemind/control'
import { History } from '../../../../history/history.ts'
import type { ProposedRole } from '../../../../roles/inspection/role-inspection.ts'
import type { LocalNode } from '../../../../status/local-node.ts'
import { warningOf } from '../../../../warning-types.ts'
import type { AnyCall } from '../../../call/call.ts'
import { isRefusedSettings } from './kept-setup.ts'
import { findSafeguards } from './losses.ts'
import { copyValue, isSameValue, revertRelease, type Settings, valueAt } from './settings.ts'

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

type Describe = (config: Settings) => Promise<ProposedRole>

/**
 * Load the code of a rollback with the settings that were changed since the release, and with those that protect
 * something. Its warnings name the latter.
 *
 * @param earlier - the settings that the request asks for
 * @param isRelease - whether they are those of the previous version; otherwise only settings are rolled back
 */
export async function describeRollback(
  call: AnyCall,
  role: Role,
  { earlier, isRelease }: { readonly earlier: Settings; readonly isRelease: boolean },
  describe: Describe
): Promise<ProposedRole> {
  const wanted = isRelease ? await withLaterChanges(call.node, role, earlier) : earlier
  const reverted = await describeWithFallback(role, wanted, earlier, describe)
  const safeguards = await findSafeguards(call, role, reverted.config)
  if (safeguards.length === 0) return reverted
  const guarded = safeguards.reduce<Settings>((all, { path }) => copyValue(all, role.config, path), reverted.config)
  const described = await describeWithFallback(role, guarded, reverted.config, describe)
  const notes = safeguards
    .filter(({ path }) => isSameValue(valueAt(described.config, path), valueAt(role.config, path)))
    .map(({ path, loss }) => `keeps the setting ${path.join('.')} as it is, because its earlier value ${loss.text}`)
  return { ...described, warnings: [...(described.warnings ?? []), ...warningOf('setting-kept', notes)] }
}

async function withLaterChanges(node: LocalNode, role: Role, earlier: Settings): Promise<Settings> {
  const released = await releasedSettings(node, role)
  // Without the release's entry, any difference may have been made afterwards, so all present values stay.
  return released === null ? { ...earlier, ...role.config } : revertRelease(earlier, released, role.config)
}

/** If the code refuses a wanted setting, that gets its value from `fallback`, because a rollback must stay possible. */
async function describeWithFallback(
  role: Role,
  wanted: Settings,
  fallback: Settings,
  describe: Describe
): Promise<ProposedRole> {
  const names = new Set([...Object.keys(fallback), ...Object.keys(wanted)])
  let changed = [...names].filter(name => !isSameValue(wanted[name], fallback[name]))
  for (;;) {
    const entries = [...names].map(name => [name, (changed.includes(name) ? wanted : fallback)[name]] as const)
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
