/**
 * The files through which the role and its listener process communicate. The role writes keys and settings, and the
 * listener writes its state, with all open connections.
 */
import { createHash } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import type { AdminNetwork } from '@hivemind/contracts'
import { bootId, commandLineOf, processIds, readIfAny, sendSignal, statOf } from '@hivemind/system'
import type { Limits } from './limits.ts'

export interface Connection {
  /** Unique, also over restarts. */
  readonly id: string
  /** The sshd that serves it. */
  readonly pid: number
  /** Start time of that process, because pids are reused. */
  readonly start: string
  /** Address of the client. */
  readonly from: string
  /** Both ends, as the accounting names them. */
  readonly local: string
  readonly remote: string
  readonly since: number
  /** Empty until the client has logged in. */
  readonly user: string
  /** Fingerprint of the key, and its line of authorized_keys at the login. */
  readonly key: string
  readonly line: string
}

/** A listener outlives an update. Raise this when the role must replace those of earlier releases. */
export const LISTENER_VERSION = 8

export interface ListenerState {
  /** Of the listener. */
  readonly pid: number
  /** The boot of the machine, after which pids repeat. Absent up to release 0.1.3. */
  readonly boot?: string
  /** Absent in release 0.1.1. */
  readonly version?: number
  /** Digest of the files that it has applied. */
  readonly applied: string
  /** Why it does not listen as the settings say; empty when it does. */
  readonly problem: string
  readonly connections: readonly Connection[]
}

export const FILES = {
  authorizedKeys: 'authorized_keys',
  hostKey: 'host_key',
  settings: 'listener.json',
  sshdConfig: 'sshd_config',
  state: 'connections.json',
  sshd: 'hm-sshd',
  sharedSshd: 'hm-sshd-shared',
  notice: 'notice',
  refusedKeys: 'refused_keys',
  socket: 'listener.sock',
  log: 'logins.log',
  forwards: 'forwards'
} as const

/** Identifies what the listener has read. */
export const digestOf = (authorizedKeys: string, settings: string): string =>
  createHash('sha256').update(`${authorizedKeys}\0${settings}`).digest('hex')

/** Where and how much the listener accepts. */
export interface ListenerSettings extends Partial<Limits> {
  readonly port: number
  readonly address?: string | undefined
  readonly connectionsMax: number
  /** The link by which sshd is started. Its name is that of the PAM service. */
  readonly sshd?: typeof FILES.sshd | typeof FILES.sharedSshd
  /** False on a machine where no guard works. */
  readonly canGuard?: boolean
  readonly adminNetworks?: readonly AdminNetwork[]
  readonly deny?: readonly string[] | undefined
  readonly forwardLogDays?: number | undefined
}

/** sshd needs /run/sshd when it runs as root. systemd removes that whenever the machine's own sshd stops. */
export function makeRuntimeDirectory(): void {
  if (process.getuid?.() === 0) mkdirSync('/run/sshd', { recursive: true, mode: 0o755 })
}

export const THIS_BOOT: string = bootId()

/** @returns null before the first listener of this boot has started */
export function readState(): ListenerState | null {
  const text = readIfAny(FILES.state)
  if (text === null) return null
  try {
    const state = JSON.parse(text) as ListenerState
    return (state.boot ?? THIS_BOOT) === THIS_BOOT ? state : null
  } catch {
    return null
  } // The file is not synced, so a power cut can leave it empty.
}

/** Start time of a process; null when it does not run. */
export const startTimeOf = (pid: number): string | null => statOf(pid)?.start ?? null

/** End the sshd of a connection. @returns whether it was still running */
export function endSession({ pid, start }: Pick<Connection, 'pid' | 'start'>): boolean {
  if (startTimeOf(pid) !== start) return false
  const problem = sendSignal(-pid, 'SIGTERM')
  if (problem !== '') throw new Error(`session ${pid}: ${problem}`)
  return true
}

/**
 * End the sshd processes of connections whose shell is gone. A shell that was killed leaves them behind, and so does
 * that of release 0.1.8 after a login timeout. Another daemon may have got the number of such a group since, so only
 * processes with the title of an sshd count.
 */
export function endOrphans(connections: ReadonlyArray<Pick<Connection, 'pid'>>): void {
  const groups = new Set(connections.map(({ pid }) => pid).filter(pid => startTimeOf(pid) === null))
  if (groups.size === 0) return
  for (const pid of processIds())
    if (groups.has(statOf(pid)?.group ?? 0) && commandLineOf(pid)[0]?.includes('sshd')) sendSignal(pid, 'SIGTERM')
}
