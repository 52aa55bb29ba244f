/** What the applications lose when no node runs the deployer. Each line completes "this ...". Pure. */
import type { ProposedChange } from '@hivemind/role'
import { Snapshot } from './state/snapshot.ts'
import type { View } from './view.ts'

export function unattendedApplications(change: ProposedChange, view: View): readonly string[] {
  if (change.type !== 'disabled' || !change.isLast || new Snapshot(view).applications.size === 0) return []
  return [
    'stops the rollouts, repairs and scheduled jobs of all applications; while the role is disabled, a replica ' +
      'with variables or secrets cannot restart'
  ]
}
