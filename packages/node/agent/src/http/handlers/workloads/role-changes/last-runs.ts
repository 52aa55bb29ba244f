/** A renamed role takes over the last runs of its schedules, so that it makes up for a run that was due in between. */
import { type EntryBodies, resourceNamed, resourcesOfKind } from '@hivemind/control'
import { LAST_RUN_KIND } from '@hivemind/role/protocol'
import type { Call } from '../../../call/call.ts'
import { draft, newResourceId, proposeOne } from '../../../call/write-commands.ts'
import { formerRoles } from './kept-setup.ts'

/** Call it before the role is enabled, because its schedules read their records as soon as it starts. */
export async function inheritLastRuns(call: Call<'role-enable'>, next: EntryBodies['role-enabled']): Promise<void> {
  const control = call.node.control()
  if (call.body.dryRun === true || control.roles.has(next.role)) return
  if (next.holders === 0 || !next.proposes.resources.includes(LAST_RUN_KIND)) return
  const former = formerRoles(control, next.role, next)
  const lastRuns = resourcesOfKind(control, LAST_RUN_KIND).flatMap(({ name, definition: { lastRun } }) => {
    const [role = '', schedule] = name.split('.')
    return former.includes(role) && typeof lastRun === 'string' ? { name: `${next.role}.${schedule}`, lastRun } : []
  })
  for (const [name, found] of Map.groupBy(lastRuns, one => one.name)) {
    // After a rename that is undone, the role still has its own record, which is older.
    const before = resourceNamed(control, LAST_RUN_KIND, name)
    const times = [...found.map(({ lastRun }) => lastRun), String(before?.definition['lastRun'] ?? '')]
    const definition = { lastRun: times.sort().at(-1) }
    const content = { name, definition, tags: {}, parent: '', keys: [] }
    const options = { reason: call.body.reason }
    await proposeOne(
      call,
      before === undefined
        ? draft(call, 'resource-created', { ...content, id: newResourceId(), kind: LAST_RUN_KIND }, options)
        : draft(call, 'resource-changed', { ...content, id: before.id, from: before.version }, options)
    )
  }
}
