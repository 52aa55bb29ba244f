/** Records what has become of stored variables, before the application that tells it is gone. Pure. */

import { isAdminOnly } from '../../state/ownership.ts'
import { setsOf } from '../../state/variable-sets.ts'
import { type Planned, patch } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'

export function planVariables(rollout: RolloutState): Planned {
  const { name, application, snapshot } = rollout
  const { app } = application ?? {}
  const { all, current } = setsOf(name, app, snapshot.view.resources)
  if (app?.removing && app.preview !== undefined) {
    const left = all.filter(({ state }) => state !== 'ended')
    return { operations: left.map(({ row }) => patch(row, { state: 'ended' }, 'its preview has ended')) }
  }
  if (app === undefined || current === undefined) return { operations: [] }
  if (current.state === 'pending')
    return { operations: [patch(current.row, { state: 'stored' }, `release ${current.release} has passed`)] }
  const wasClosed = current.isAdminOnly === true
  const isClosed = isAdminOnly(rollout) || (wasClosed && app.removing === true)
  if (!isClosed && app.removing === true && current.changes.some(({ isAdmin, wasOpen }) => isAdmin && !wasOpen)) {
    const changes = current.changes.map(change => ({ ...change, wasOpen: true }))
    return { operations: [patch(current.row, { changes }, 'operators may apply its application again')] }
  }
  if (isClosed === wasClosed) return { operations: [] }
  return { operations: [patch(current.row, { isAdminOnly: isClosed }, 'it follows the rights of its application')] }
}
