/** What the role needs while nodes of earlier releases are members. */
import { GUEST_KINDS, MACHINE, NAME_SERVERS, POOL, USER } from '@hivemind/contracts'
import { USERS } from '../shared/user.ts'
import { SESSIONS } from './discovery/candidates.ts'

const resources = [USER.name, MACHINE.name, POOL.name, GUEST_KINDS.network]

/** Earlier proxies would take the facts of a topic that they do not know for those of a proxy, so they get none. */
export const compat = {
  manifests: [
    { releases: ['0.1.5'], resources, performs: [], feeds: [USERS, SESSIONS] },
    { releases: ['0.1.6', '0.1.7'], resources, performs: [], feeds: [USERS, SESSIONS, NAME_SERVERS.name] }
  ]
}
