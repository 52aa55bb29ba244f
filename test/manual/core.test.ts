/**
 * Three machines join, publish a service, serve an ssh user, lose their quorum and begin a new epoch. The commands are
 * in `examples/members-and-roles.md`.
 *
 * Roles: dns, host, nginx, ssh-proxy.
 */
import { followSessions } from './reader.ts'
import { SESSIONS } from './sessions.ts'

await followSessions(SESSIONS.core)
