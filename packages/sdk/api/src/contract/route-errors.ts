/** Error codes that many routes share. */
import type { ApiErrorCode } from '../errors.ts'

/** For routes with a name or ID. */
export const found: readonly ApiErrorCode[] = ['HIVE_NOT_FOUND']
/** For routes that wait for the leader. */
export const waits: readonly ApiErrorCode[] = ['HIVE_TIMEOUT', 'HIVE_BUSY']
