/** What the client does only for programs and agents of earlier releases. */
import { HivemindError } from '@hivemind/base'

// Release 0.1.0 exported these names, and programs may still import them.
export { NdjsonReader as LineReading } from './client/ndjson-reader.ts'
export { errorOf as refuse } from './errors.ts'

/**
 * Whether `openTunnel` has met an agent of 0.1.3, or a role that does not know the ask or its input. Nothing has run.
 */
export const lacksTunnels = (error: unknown): boolean =>
  error instanceof HivemindError && ['HIVE_TUNNEL_UNSUPPORTED', 'HIVE_ROLE_ASK'].includes(error.code)
