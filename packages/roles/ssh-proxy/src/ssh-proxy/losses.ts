/** The sessions and logins that new settings or a new host key end. It follows the rules of `gate/gate.ts`. Pure. */

import { type DeclaredImpact, HOST_KEY_SECRET } from '@hivemind/contracts'
import { targetsOf } from '../shared/access.ts'
import type { User } from '../shared/user.ts'
import { warningOf } from '../warning-types.ts'
import { type Config, guardsAll } from './config.ts'
import { denies, lostTargets, parseTarget } from './gate/targets.ts'
import type { View } from './view.ts'

const SHOWN_MAX = 5

const someOf = (all: readonly string[]): string =>
  all.slice(0, SHOWN_MAX).join(', ') + (all.length > SHOWN_MAX ? ` and ${all.length - SHOWN_MAX} more` : '')

/** The hook never sees the value of a secret, so it cannot tell whether the key stays the same. */
export const lostBySecret = (name: string, { users }: Pick<View, 'users'>): readonly string[] =>
  name !== HOST_KEY_SECRET || users.length === 0
    ? []
    : [
        'replaces the host key of the running ssh proxies, unless they have this key already; clients that know the ' +
          'old key refuse to connect until they get the new knownHosts from "hivemind user show"'
      ]

export function* lostBySettings(
  before: Config,
  after: Config,
  { users, adminNetworks }: Pick<View, 'users' | 'adminNetworks'>
): Generator<DeclaredImpact> {
  const denied = (after.deny ?? []).map(parseTarget)
  for (const target of (before.deny ?? []).filter(one => !denies(denied, parseTarget(one))))
    yield { kind: 'opens', name: 'ssh-proxy/deny', text: `takes ${target} out of "deny"`, remedy: 'Keep it in "deny".' }
  const active = users.filter(({ enabled }) => enabled)
  if (active.length === 0) return
  for (const alike of Map.groupBy(active, ({ groups }) => groups.join()).values()) {
    const user = alike[0] as User
    const kept = targetsOf(user, after).map(parseTarget)
    const lost = targetsOf(user, before).filter(
      one => lostTargets(kept, [parseTarget(one)], [], adminNetworks).length > 0
    )
    if (lost.length > 0)
      yield warningOf(
        'sessions-end',
        `ends all ssh-proxy sessions of ${someOf(alike.map(({ name }) => name))}, who can no longer reach ${someOf(lost)}`
      )
  }
  if (guardsAll(after) && !guardsAll(before))
    yield warningOf('sessions-end', 'ends the ssh-proxy sessions whose forwards cannot be checked for "deny" or logged')
  if (after.port !== before.port)
    yield warningOf('sessions-end', `stops new logins to ssh-proxy on port ${before.port}`)
  if (after.accounts !== before.accounts || (after.accounts === 'shared' && after.login !== before.login))
    yield warningOf('sessions-end', 'changes the account that ssh-proxy users must log in with')
}
