/** The guests of the cluster, by state. Pure. */
import { gauge, type Metric } from '@hivemind/role'
import { isGuest } from '../shared/vm.ts'
import { guestState, STATES } from './guest-state.ts'
import type { PlacementView } from './view.ts'

export function placementMetrics (view: PlacementView): readonly Metric[] {
  const byState = Map.groupBy([...view.vms.values()].filter(isGuest), vm => guestState(vm, view).state)
  return [gauge('guests', 'Guests by state.', STATES.map(state => [{ state }, byState.get(state)?.length ?? 0]))]
}
