/** The guests of the cluster, by state, and the ages of standbys. Pure. */
import { gauge, type Metric } from '@hivemind/role'
import { isGuest } from '../shared/vm.ts'
import { guestState, STATES } from './guests/state.ts'
import type { PlacementView } from './view.ts'

export function placementMetrics(view: PlacementView, standbyAges: ReadonlyMap<string, number>): readonly Metric[] {
  const byState = Map.groupBy([...view.vms.values()].filter(isGuest), vm => guestState(vm, view).state)
  const ages = Array.from(standbyAges, ([volume, seconds]) => [{ volume }, seconds] as const)
  return [
    gauge(
      'guests',
      'Guests by state.',
      STATES.map(state => [{ state }, byState.get(state)?.length ?? 0])
    ),
    gauge('standby_age_seconds', 'Age of the data in the standby of a volume.', ages)
  ]
}
