/**
 * The commands of the pages on traffic, names and pools work as they stand.
 *
 * Roles: all.
 */
import { followSessions } from './reader.ts'
import { SESSIONS } from './sessions.ts'

await followSessions(SESSIONS.traffic)
