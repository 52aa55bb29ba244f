/**
 * The commands of the tutorial on members, roles and the log work as they stand.
 *
 * Roles: dns, host, nginx, ssh-proxy.
 */
import { followSessions } from './reader.ts'
import { SESSIONS } from './sessions.ts'

await followSessions(SESSIONS.core)
