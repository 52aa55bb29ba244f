/** Records what has become of stored variables, before the application that tells it is gone. Pure. */
import { setsOf } from '../../state/variable-sets.ts'
import { type Planned, patch } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'

export function planVariables ({ name, application, snapshot }: RolloutState): Planned {
  const { app } = application ?? {}
  const { all, current } = setsOf(name, app, snapshot.view.resources)
  if (app?.removing && app.preview !== undefined) {
    const left = all.filter(({ state }) => state !== 'ended')
    return { operations: left.map(({ row }) => patch(row, { state: 'ended' }, 'its preview has ended')) }
  }
  if (current?.state !== 'pending') return { operations: [] }
  return { operations: [patch(current.row, { state: 'stored' }, `release ${current.release} has passed`)] }
}
