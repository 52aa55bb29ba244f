import { followSessions } from './reader.ts'
import { SESSIONS } from './sessions.ts'

await followSessions(SESSIONS.cluster)
