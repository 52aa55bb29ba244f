/**
 * Sends `hivemind user import`, and sends it again after a failover. That continues the import, because the role writes
 * only the users that differ from the file.
 */

import { HivemindError } from '@hivemind/base'
import { pause } from '@hivemind/command'
import { sendCommand } from '@hivemind/command/roles'
import { isFailover } from '../shared/failover.ts'
import { warningOf } from '../warning-types.ts'

/** Each user is an entry of the log, so thousands of them take minutes on an overloaded cluster. */
const IMPORT_MS = 300_000
const ATTEMPTS_MAX = 10
const RETRY_MS = 1_000

export const sendImport: typeof sendCommand = async (context, ...request) => {
  const { globals, io } = context
  const timeout = Math.max(globals.timeout, IMPORT_MS)
  const endMs = performance.now() + timeout - RETRY_MS
  for (let attempt = 1; ; attempt++) {
    try {
      return await sendCommand({ ...context, globals: { ...globals, timeout } }, ...request)
    } catch (error) {
      if (!(error instanceof HivemindError) || (attempt === 1 && error.details.changed === 'no')) throw error
      if (!isFailover(error) || attempt === ATTEMPTS_MAX || performance.now() > endMs)
        throw new HivemindError({ ...error.details, changed: 'unknown' })
      if (attempt === 1)
        context.progress.warn(
          warningOf(
            'import-resumes',
            `the import was interrupted: ${error.message}\n` +
              'It continues, and counts the users that it has already written as unchanged.'
          )
        )
    }
    await pause(RETRY_MS, io.stop)
  }
}
