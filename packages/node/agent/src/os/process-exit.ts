/**
 * The end of the agent process: the reason on the standard error, and an exit that no disk can delay.
 *
 * If I/O hangs in the kernel, the process cannot end, but it still disconnects within a second.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { type ErrorDetails, EXIT } from '@hivemind/base'
import { commitThread } from '@hivemind/wal'
import { printLines, standardError, standardOutput } from './logging.ts'

/** Maximum time for the last lines of the log, and then for disk I/O in progress. */
const LAST_LINES_MS = 200
const LAST_IO_MS = 200
/** After a clean stop, no peer waits for the process, and being killed would look like a failure. */
const CLEAN_IO_MS = 3_000

/** Explain on the standard error why the agent stops. */
export function printError({ message, hint, code }: Pick<ErrorDetails, 'message' | 'hint' | 'code'>): void {
  printLines(`error: ${message}\n  try: ${hint}\n  code: ${code}`)
}

/**
 * End the process, whatever its disk does. `process.exit` waits for disk I/O in progress, which may hang for ever;
 * SIGKILL does not wait, and leads to a restart like any other failure.
 *
 * @param isStuck - whether I/O that Node does not list, as that of the database, did not end in time
 */
export async function endProcess(code: number, isStuck = false): Promise<never> {
  await Promise.all([standardOutput.flush(LAST_LINES_MS), standardError.flush(LAST_LINES_MS)])
  const end = performance.now() + (code === EXIT.ok ? CLEAN_IO_MS : LAST_IO_MS)
  const hasIo = (): boolean =>
    commitThread.isInUse || process.getActiveResourcesInfo().some(name => name.startsWith('FSReq'))
  while (hasIo() && performance.now() < end) await delay(10)
  if (isStuck || hasIo()) process.kill(process.pid, 'SIGKILL')
  process.exit(code)
}
