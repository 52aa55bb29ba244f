/** The number of users, by state. Pure. */
import { gauge, type Metric } from '@hivemind/role'
import { isSuspended } from '../shared/access.ts'
import type { User } from '../shared/user.ts'

const STATES = ['allowed', 'suspended', 'disabled']

export function userMetrics(users: readonly User[], now: number): readonly Metric[] {
  const byState = Map.groupBy(users, (user): string =>
    user.enabled ? (isSuspended(user, now) ? 'suspended' : 'allowed') : 'disabled'
  )
  return [
    gauge(
      'users',
      'Users by state.',
      STATES.map(state => [{ state }, byState.get(state)?.length ?? 0])
    )
  ]
}
