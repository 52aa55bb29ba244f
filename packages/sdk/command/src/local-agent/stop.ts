/** Stops agents that run on this machine. A signal is sent only after checking that the pid belongs to the agent. */
import { HivemindError } from '@hivemind/base'
import type { Context } from '../context.ts'
import { errorOf } from '../errors.ts'
import { formatDuration } from '../terminal/units.ts'
import { isAgentOf } from './data-directory.ts'

export interface RunningAgent {
  readonly dataDir: string
  readonly pid: number
}

const POLL_MS = 25
const nextPoll = (): Promise<void> =>
  new Promise(resolve => {
    setTimeout(resolve, POLL_MS)
  })

/**
 * Send SIGTERM to agents and wait until they exit.
 *
 * @param afterwards - what to do with an agent that is still running after `waitMs`
 * @throws {HivemindError} HIVE_CLI_WAIT_OVER when an agent is still running and `afterwards` is `fail`
 */
export async function stopAgents(
  context: Pick<Context, 'progress'>,
  agents: readonly RunningAgent[],
  waitMs: number,
  afterwards: 'fail' | 'kill'
): Promise<void> {
  const running = (): RunningAgent[] => agents.filter(({ dataDir, pid }) => isAgentOf(dataDir, pid))
  for (const agent of running()) signal(agent, 'SIGTERM')
  const until = performance.now() + waitMs
  while (running().length > 0 && performance.now() < until) {
    context.progress.step(
      `waiting for ${running()
        .map(({ pid }) => `pid ${pid}`)
        .join(', ')} to stop`
    )
    await nextPoll()
  }
  context.progress.clear()
  const left = running()
  if (left.length === 0) return
  const pids = left.map(({ pid }) => pid).join(', ')
  if (afterwards === 'fail')
    throw new HivemindError(
      errorOf('HIVE_CLI_WAIT_OVER', `pid ${pids} is still running after ${formatDuration(waitMs)}`, {
        hint: 'Read its agent.log. If it hangs, use kill -9: acknowledged writes are safe.'
      })
    )
  context.progress.print(`killed pid ${pids}, which did not stop within ${formatDuration(waitMs)}`)
  for (const agent of left) signal(agent, 'SIGKILL')
  while (running().length > 0) await nextPoll()
}

function signal({ dataDir, pid }: RunningAgent, name: NodeJS.Signals): void {
  try {
    if (isAgentOf(dataDir, pid)) process.kill(pid, name)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}
