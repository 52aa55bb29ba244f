/**
 * The commands in the READMEs of the example projects work as they stand: a customer signs up over HTTPS, logs in with
 * ssh, is billed in PostgreSQL, and is suspended at the quota.
 *
 * Roles: ssh-proxy.
 */
import { followSessions } from '../reader.ts'
import { SESSIONS } from '../sessions.ts'

await followSessions(SESSIONS.examples)
