/**
 * The cluster of `role dev`: a lab of one voter. Its agent is a child of the command, tells it what the role does, and
 * ends with it. packages/node/agent/src/roles/development.ts is the other side.
 */
import type { ChildProcess } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { RoleMessage } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { type Context, errorOf, pause, throwIfInterrupted } from '@hivemind/command'
import { lastError, waitingPid } from '@hivemind/command/local-agent'
import { readIfAny } from '@hivemind/system'
import { choosePorts, planLab, writeLab } from '../cluster/lab-file.ts'
import { startLab } from '../cluster/start.ts'

export type Notice = { readonly role: string } & (
  | { readonly type: 'message'; readonly message: RoleMessage }
  | { readonly type: 'reconciled'; readonly revision: number; readonly isPrepared?: boolean }
  | { readonly type: 'failed' }
  | { readonly type: 'report'; readonly text: string }
)

export interface DevAgent {
  readonly dataDir: string
  /** Aborted when the agent has exited, with the error to show. */
  readonly ended: AbortSignal
}

const POLL_MS = 20

/** @param spawn - starts an agent on standby, which `init` then configures */
export async function startDevAgent(
  context: Context,
  dir: string,
  spawn: (dataDir: string) => ChildProcess,
  noticed: (notice: Notice) => void
): Promise<DevAgent> {
  const agents = planLab(dir, 1, 0, await choosePorts(0, 1))
  const { dataDir = '' } = agents[0] ?? {}
  writeLab(dir, { whole: false, startedAt: '', agents }) // The cleanup finds the agent there.
  mkdirSync(dataDir, { mode: 0o700 })
  const ended = new AbortController()
  const end = (): void => ended.abort(exitError(dataDir))
  const child = spawn(dataDir)
    .on('message', notice => noticed(notice as Notice))
    .on('exit', end)
    .on('error', end)
  while (waitingPid(dataDir) !== child.pid) {
    await pause(POLL_MS, context.io.stop)
    throwIfInterrupted(context.io.stop, 'Everything is being stopped.')
    ended.signal.throwIfAborted()
  }
  await startLab(context, dir, agents)
  return { dataDir, ended: ended.signal }
}

/** The data directory is deleted afterwards, so the error has the end of its log. */
function exitError(dataDir: string): HivemindError {
  const reason = lastError(dataDir)?.message ?? readIfAny(join(dataDir, 'agent.log'))?.trimEnd().split('\n').at(-1)
  const message = `the agent of role dev has exited${reason ? `: ${reason.slice(0, 1_000)}` : ''}`
  return new HivemindError(errorOf('HIVE_CLI_AGENT_DIED', message, { hint: 'Run the command again.' }))
}
