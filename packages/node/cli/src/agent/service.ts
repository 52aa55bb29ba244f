/** The systemd service of an agent. An agent that ran beside it would not be restarted, stopped or upgraded. */
import { existsSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { HivemindError } from '@hivemind/base'
import { errorOf } from '@hivemind/command'
import { lastError, runningPid } from '@hivemind/command/local-agent'
import { run } from '@hivemind/system'

const UNIT = 'hivemind.service'
const CHECK_MS = 50
const START_MS = 60_000

/** Whether this account can start a service that is enabled for the directory. */
export async function hasService (dataDir: string): Promise<boolean> {
  if (process.getuid?.() !== 0 || !existsSync('/run/systemd/system')) return false
  const shown = await run('systemctl', ['show', '--property=ExecStart,UnitFileState', UNIT]).catch(() => null)
  return shown !== null && /^UnitFileState=enabled$/m.test(shown.stdout) &&
    shown.stdout.includes(` --data-dir ${dataDir} `)
}

/**
 * Start the service, or wait for the restart that systemd has planned.
 *
 * @returns the pid of the agent; null if it has already ended with an error
 * @throws {HivemindError} HIVE_CLI_WAIT_OVER
 */
export async function startService (dataDir: string): Promise<number | null> {
  await run('systemctl', ['start', '--no-block', UNIT])
  for (const endMs = performance.now() + START_MS; performance.now() < endMs; await setTimeout(CHECK_MS)) {
    const hasFailed = lastError(dataDir) !== null // First, because an agent that runs may report an obstacle there.
    const pid = runningPid(dataDir)
    if (pid !== null || hasFailed) return pid
  }
  const hint = 'See why with: systemctl status hivemind'
  throw new HivemindError(errorOf('HIVE_CLI_WAIT_OVER', `${UNIT} has not started an agent`, { hint }))
}
