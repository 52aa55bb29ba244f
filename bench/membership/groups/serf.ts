/** Starts a serf agent on loopback. */
import { type ChildProcess, spawn } from 'node:child_process'
import { freePort, until } from '../../../test/rig/index.ts'
import { type TimedCommand, timeCommands } from '../../measure/processes.ts'

export interface SerfAgent {
  readonly child: ChildProcess
  /** Its counterpart of `hivemind status`. */
  readonly members: TimedCommand
}

export async function startSerf(): Promise<SerfAgent> {
  const port = await freePort()
  const rpcPort = await freePort()
  const rpc = `-rpc-addr=127.0.0.1:${rpcPort}`
  const args = ['agent', '-node', 'bench', '-bind', `127.0.0.1:${port}`, rpc, '-log-level', 'err']
  const child = spawn('serf', args, { stdio: 'ignore' })
  const members = { name: 'serf members', command: 'serf', args: ['members', rpc] }
  await until('serf to answer', async () => {
    try {
      timeCommands([members], 1)
      return true
    } catch {
      return false
    }
  })
  return { child, members }
}
