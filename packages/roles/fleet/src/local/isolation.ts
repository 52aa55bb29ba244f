/**
 * How machines are separated from this computer: by namespaces of the kernel, or only as processes with an address of
 * their own.
 */
import { runSync } from '@hivemind/system'
import * as z from 'zod'
import { isLocalhost, type JoinCommand } from './join-command.ts'
import { SYSTEM_PATH } from './network.ts'

/** `auto`: namespaces where they work. */
export const isolationSetting = z.enum(['auto', 'processes', 'namespaces']).default('auto')
export type IsolationSetting = z.output<typeof isolationSetting>

export interface Isolation {
  readonly kind: 'processes' | 'namespaces'
  /** For the log: how the machine was created, and why so. */
  readonly reason: string
}

/** Network, /etc and host name of a machine. What this computer mounts later is visible there too. */
export const NAMESPACES = ['--net', '--mount', '--uts', '--propagation', 'slave'] as const

/** @throws when the machines shall have namespaces, and cannot */
export function chooseIsolation(setting: IsolationSetting, { peers }: Pick<JoinCommand, 'peers'>): Isolation {
  if (setting === 'processes') return { kind: 'processes', reason: 'created as processes, as the settings say' }
  const problem = namespaceProblem(peers)
  if (problem === null) return { kind: 'namespaces', reason: 'created with namespaces of its own' }
  if (setting === 'namespaces') throw new Error(`machines cannot have namespaces of their own: ${problem}`)
  return { kind: 'processes', reason: `created as processes, without namespaces: ${problem}` }
}

function namespaceProblem(peers: readonly string[]): string | null {
  if (process.getuid?.() !== 0) return 'that needs root'
  const hidden = peers.find(isLocalhost)
  if (hidden !== undefined) return `they would not reach the voter at ${hidden}`
  try {
    runSync('unshare', [...NAMESPACES, 'ip', 'link', 'set', 'lo', 'up'], { env: { PATH: SYSTEM_PATH } })
    return null
  } catch (error) {
    return (error as Error).message
  }
}
