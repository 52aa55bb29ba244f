/** Explains why an agent is unreachable, by its data directory or its context. */
import { dirname } from 'node:path'
import { EXIT, HivemindError } from '@hivemind/base'
import { type AgentLocation, type Environment, errorOf, socketAddr } from '@hivemind/command'
import { isLinux } from './linux.ts'

const PROXY_HINT =
  'Check the proxy in HIVEMIND_PROXY or HTTPS_PROXY: its address, its password, and its scheme, ' +
  'which is usually http://. It must allow CONNECT to the port of the agent, and the agent must run. For a direct ' +
  'connection, add the host to NO_PROXY.'

/** Whether a connection through a proxy has failed. A timeout after the request was sent is the agent's fault. */
function mayBeProxyFault({ code, cause }: HivemindError): boolean {
  if (cause instanceof HivemindError) return mayBeProxyFault(cause)
  const { proxied, sent } = (cause ?? {}) as { readonly proxied?: boolean; readonly sent?: boolean }
  return proxied === true && (code !== 'HIVE_TIMEOUT' || sent === false)
}

/** Explain HIVE_AGENT_UNREACHABLE if the agent is absent, on standby, waiting for its address, removed or remote. */
export async function explainUnreachable(error: unknown, location: AgentLocation, env: Environment): Promise<unknown> {
  if (!(error instanceof HivemindError)) return error
  const isUnreachable = error.code === 'HIVE_AGENT_UNREACHABLE'
  // A machine that is off causes a timeout instead of a refused connection. Such a timeout has a `cause`, unlike one
  // that the agent reports.
  const isSilent = error.code === 'HIVE_TIMEOUT' && error.details.changed === 'no' && error.cause !== undefined
  // The location does not tell the way, because "context add" calls another agent.
  if ((isUnreachable || isSilent) && mayBeProxyFault(error))
    return new HivemindError({ ...error.details, hint: PROXY_HINT }, { cause: error })
  if (location.context !== undefined && (isUnreachable || isSilent)) {
    const hint =
      `The agent of the context ${location.context.name} is on another machine. Check that it runs there, ` +
      'and that its HTTPS port can be reached. If it is down, point the context at another node (hivemind setup ' +
      'root@OTHER). To see its known voters and other contexts: hivemind context list'
    return new HivemindError({ ...error.details, hint }, { cause: error })
  }
  if (!isUnreachable) return error
  // The socket of a lab is not in the data directory of the location.
  const dataDir = location.from === 'lab' ? dirname(location.addr.slice('unix://'.length)) : location.dataDir
  if (location.addr !== socketAddr(dataDir)) return error
  if (!isLinux()) {
    const hint =
      'An agent needs Linux. Create a cluster elsewhere with: hivemind setup root@HOST; or choose one with: ' +
      'hivemind context add, or hivemind context use.'
    return new HivemindError({ ...error.details, hint }, { cause: error })
  }
  const { lastError, removalOf, runningPid, waitingPid } = await import('@hivemind/command/local-agent')
  if (waitingPid(dataDir) !== null) {
    const standby = errorOf('HIVE_CLI_WAITING', `the agent in ${dataDir} is on standby and has no cluster yet`)
    return new HivemindError(standby, { cause: error })
  }
  const obstacle = lastError(dataDir)
  const pid = obstacle === null ? null : runningPid(dataDir)
  const removal = removalOf(dataDir)
  if (removal !== null) {
    const message = `${error.message}; ${removal.message}`
    return new HivemindError({ ...error.details, message, hint: removal.hint }, { cause: error })
  }
  // "context add" calls another agent than that of the location.
  if (obstacle === null && error.message.includes(dataDir)) {
    const absence = (await import('./absence.ts')).explainAbsence({ ...location, dataDir }, env)
    if (absence === null) return error
    const message = `no agent answers, because ${absence.cause}`
    return new HivemindError({ ...error.details, message, hint: absence.hint }, { cause: error })
  }
  if (obstacle === null || pid === null) return error
  const message = `the agent in ${dataDir} is running, pid ${pid}, but is waiting: ${obstacle.message}`
  return new HivemindError({ ...obstacle, message, exit: EXIT.unreachable, retry: 'yes' }, { cause: error })
}
