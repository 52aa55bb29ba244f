/**
 * A network for the demo alone. In it, each machine can have a network, an /etc and a host name of its own. The network
 * of this computer stays as it is, its firewall is not in the way, and the new one goes with its last process.
 */
import { networkInterfaces } from 'node:os'
import { usageError } from '@hivemind/command'
import { runSync } from '@hivemind/system'

export const ISOLATIONS = ['auto', 'namespaces', 'processes'] as const
export type IsolationOption = (typeof ISOLATIONS)[number]

export interface DemoNetwork {
  readonly isolation: 'namespaces' | 'processes'
  /** Address of the voters. */
  readonly host: string
  /** Why the machines cannot have namespaces; empty if they have them, or if the user has asked for processes. */
  readonly problem: string
}

/** The address of the voters, from the range for tests (RFC 2544). Machines cannot reach the voters' 127.0.0.1. */
const VOTERS = '198.19.255.1'
const NAMESPACES = ['--net', '--mount', '--uts', '--propagation', 'slave']
const SET_UP = 'ip link set lo up && ip address add "$0/32" dev lo && exec "$@"'

const commandIn = (namespaces: readonly string[], command: readonly string[]): readonly string[] => [
  ...namespaces,
  'sh',
  '-c',
  SET_UP,
  VOTERS,
  ...command
]

/**
 * The network in which the demo runs. If it can have one of its own, this program starts again in it, as the same
 * process, and the call does not return.
 */
export function enterNetwork(option: IsolationOption, env: NodeJS.ProcessEnv): DemoNetwork {
  const processes = { isolation: 'processes', host: '127.0.0.1', problem: '' } as const
  if (option === 'processes') return processes
  if (isOwnNetwork(networkInterfaces())) return { isolation: 'namespaces', host: VOTERS, problem: '' }
  const path = { ...env, PATH: `${env['PATH'] ?? ''}:/usr/sbin:/sbin` }
  const problem = problemWith(path)
  if (problem === null) {
    const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
    process.execve?.('/usr/bin/unshare', ['unshare', ...commandIn(['--net'], command)], path)
  }
  if (option === 'namespaces') throw usageError(`machines cannot have namespaces: ${problem ?? 'Node.js is too old'}`)
  return { ...processes, problem: problem ?? '' }
}

/** Whether this is the network of the demo: a computer may have that address too, beside others. */
export const isOwnNetwork = (interfaces: NodeJS.Dict<ReadonlyArray<{ readonly address: string }>>): boolean =>
  Object.keys(interfaces).join() === 'lo' && interfaces['lo']?.some(({ address }) => address === VOTERS) === true

function problemWith(env: NodeJS.ProcessEnv): string | null {
  if (process.getuid?.() !== 0) return 'that needs root'
  try {
    runSync('/usr/bin/unshare', commandIn(NAMESPACES, ['true']), { env })
    return null
  } catch (error) {
    return (error as Error).message
  }
}

export function networkText({ isolation, problem }: DemoNetwork): string {
  if (isolation === 'namespaces') return 'Each machine has its own network, /etc and host name.'
  return `Machines are processes, without namespaces of their own${problem === '' ? '' : `: ${problem}`}.`
}
