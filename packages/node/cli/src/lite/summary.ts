/** How `hivemind-lite` reaches the agent of a machine from an account that may not use its API. */
import { accessSync, constants, existsSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import type { LiteSummary } from '@hivemind/api/health'
import { HivemindError, LITE_SOCKET_VARIABLE, SYSTEM_DATA_DIRECTORY, SYSTEM_LITE_SOCKET } from '@hivemind/base'
import { type AgentLocation, type Environment, isLocal } from '@hivemind/command'

/** @returns the socket for every account; null if this account has an agent of its own, or has chosen another one */
export function liteSocketFor (location: AgentLocation, env: Environment): string | null {
  const { dataDir, from } = location
  if (!isLocal(location) || mayWrite(join(dataDir, 'agent.sock')) || mayWrite(join(dataDir, 'agent.json'))) return null
  const meansSystem = from === 'default' || dataDir === SYSTEM_DATA_DIRECTORY
  const isClosed = existsSync(SYSTEM_DATA_DIRECTORY) && !mayWrite(SYSTEM_DATA_DIRECTORY)
  return env[LITE_SOCKET_VARIABLE] || (meansSystem && isClosed ? SYSTEM_LITE_SOCKET : null)
}

function mayWrite (path: string): boolean {
  try {
    accessSync(path, constants.W_OK)
    return true
  } catch { return false }
}

/** @throws {HivemindError} HIVE_AGENT_UNREACHABLE, HIVE_API_FORBIDDEN */
export async function readSummary (path: string, deadlineMs: number): Promise<LiteSummary> {
  let summary: LiteSummary | null
  try {
    const chunks = await connect({ path, signal: AbortSignal.timeout(Math.ceil(deadlineMs)) }).toArray()
    summary = JSON.parse(Buffer.concat(chunks).toString()) as LiteSummary | null
  } catch {
    throw await liteError('HIVE_AGENT_UNREACHABLE', `the agent of this machine does not answer at ${path}`,
      'It is stopped, or has no cluster yet. Root can find out: sudo hivemind doctor.')
  }
  if (summary !== null) return summary
  throw await liteError('HIVE_API_FORBIDDEN', 'this cluster does not show its state to every account (lite.access)',
    'An admin can allow it: hivemind config set lite.access everyone.')
}

/** The package with these codes is slow to load, so only a failure loads it. */
export const liteError = async (
  code: 'HIVE_AGENT_UNREACHABLE' | 'HIVE_API_FORBIDDEN', message: string, hint: string
): Promise<HivemindError> => new HivemindError((await import('@hivemind/api')).errorOf(code, message, { hint }))
