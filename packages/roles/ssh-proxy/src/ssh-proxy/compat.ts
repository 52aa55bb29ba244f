/** What the role needs while nodes of earlier releases are members. */
import { GUEST_KINDS, MACHINE, POOL, USER } from '@hivemind/contracts'
import { USERS } from '../shared/user.ts'
import { SESSIONS } from './discovery/candidates.ts'

/** Proxies of 0.1.5 would take the facts of a name server for those of a proxy, so they must not be sent any. */
export const compat = {
  manifests: [
    {
      releases: ['0.1.5'],
      resources: [USER.name, MACHINE.name, POOL.name, GUEST_KINDS.network],
      performs: [],
      feeds: [USERS, SESSIONS]
    }
  ]
}
