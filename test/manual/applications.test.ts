/**
 * The commands of the pages on applications work as they stand.
 *
 * Roles: all.
 */
import { followSessions } from './reader.ts'
import { SESSIONS } from './sessions.ts'

await followSessions(SESSIONS.applications)
