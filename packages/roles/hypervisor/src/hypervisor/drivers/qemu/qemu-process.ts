/**
 * Starts, finds and ends the QEMU process of a guest, and records in `run.json` which start it belongs to.
 *
 * QEMU outlives the role, and is found again by its pid file. It locks that file, so a guest never has two processes.
 * One QMP connection to it stays open, whose events say when its state may have changed.
 */
import { spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { getPriority } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { commandLineOf, quoteOutput, replaceFileSync, sendSignal } from '@hivemind/system'
import * as z from 'zod'
import type { GuestPlace } from '../../own-driver.ts'
import { FILES } from './command-line.ts'
import { Qmp } from './qmp.ts'

type Place = Pick<GuestPlace, 'directory'>

const POLL_MS = 10
/** A new process listens soon, unless the node is overloaded. */
const LISTEN_MS = 30_000
/** The time that QEMU gets to flush its disks before it is killed. */
const END_MS = 10_000
/** How long to wait for QEMU's end in all. Even a killed process waits for its disks. */
const KILL_MS = 60_000

export class QemuProcess {
  readonly qmp: Qmp
  #state: 'running' | null = null
  #events = 0

  constructor(qmp: Qmp) {
    this.qmp = qmp
    qmp.listen(() => {
      this.#state = null
      this.#events++
    })
  }

  /**
   * QEMU's run state. Only `running` is cached, until the next event: at the end of a migration, the other states
   * change without one.
   */
  async state(): Promise<string> {
    if (this.#state !== null) return this.#state
    const events = this.#events
    const { status } = (await this.qmp.execute('query-status')) as { readonly status: string }
    if (events === this.#events && status === 'running') this.#state = status
    return status
  }
}

const open = new Map<string, Promise<QemuProcess>>()

/** @returns null when there is none */
export async function findProcess(place: Place): Promise<QemuProcess | null> {
  const { directory } = place
  const known = await open.get(directory)
  if (known?.qmp.isOpen === true) return known
  if (processId(place) === null) return null
  const opening = connectTo(place)
  open.set(directory, opening)
  try {
    const found = await opening
    void found.qmp.closed.then(() => {
      if (open.get(directory) === opening) open.delete(directory)
    })
    return found
  } catch (error) {
    open.delete(directory)
    if (processId(place) === null) return null
    throw error
  }
}

async function connectTo(place: Place): Promise<QemuProcess> {
  const end = performance.now() + LISTEN_MS
  for (;;) {
    try {
      return new QemuProcess(await Qmp.open(await connectSocket(place.directory, FILES.qmp)))
    } catch (error) {
      if (performance.now() > end || processId(place) === null) throw error
      await delay(POLL_MS)
    }
  }
}

/** @returns null when no process has this guest */
export function processId({ directory }: Place): number | null {
  const file = join(directory, FILES.pid)
  try {
    const pid = Number(readFileSync(file, 'utf8'))
    // After a restart of the node, another process may have the same pid.
    return commandLineOf(pid).includes(file) ? pid : null
  } catch {
    return null
  }
}

/**
 * Start QEMU. The guest is paused until QEMU gets `cont`, so a guest whose start was interrupted never runs.
 *
 * @throws with what QEMU says
 */
export async function startProcess(
  place: Place,
  program: string,
  options: readonly string[],
  signal: AbortSignal
): Promise<QemuProcess> {
  const log = openSync(join(place.directory, FILES.log), 'w', 0o600)
  // Roles have a low priority, which guests do not inherit.
  const child = spawn('nice', ['-n', String(-getPriority()), program, ...options], {
    cwd: place.directory,
    detached: true,
    stdio: ['ignore', log, log],
    env: { PATH: process.env['PATH'] }
  })
  closeSync(log)
  let failure: Error | null = null
  child.once('error', error => {
    failure = error
  })
  child.unref()
  while (child.pid === undefined || processId(place) !== child.pid) {
    signal.throwIfAborted()
    if (failure !== null) throw failure
    if (child.exitCode !== null || child.signalCode !== null) throw new Error(`QEMU did not start: ${complaint(place)}`)
    await delay(POLL_MS)
  }
  const started = await findProcess(place)
  if (started === null) throw new Error(`QEMU did not start: ${complaint(place)}`)
  return started
}

function complaint({ directory }: Place): string {
  return quoteOutput(readFileSync(join(directory, FILES.log), 'utf8')) || 'it said nothing'
}

/** End QEMU, which flushes its disks first. Resolves when the process is gone. */
export async function endProcess(place: Place): Promise<void> {
  const since = performance.now()
  let sent: NodeJS.Signals | null = null
  for (let pid = processId(place); pid !== null; pid = processId(place)) {
    const passedMs = performance.now() - since
    if (passedMs > KILL_MS) throw new Error(`QEMU process ${pid} does not exit: it is waiting for a disk`)
    const next = passedMs > END_MS ? 'SIGKILL' : 'SIGTERM'
    if (next !== sent) sendSignal(pid, next)
    sent = next
    await delay(POLL_MS)
  }
  // The connection may not have noticed QEMU's end yet.
  const known = await open.get(place.directory)?.catch(() => null)
  known?.qmp.close()
}

/**
 * The path of a unix socket has at most 107 bytes, and directories may have longer ones. So QEMU creates its sockets by
 * a relative path, and this process reaches them through an open directory.
 *
 * @throws with the code ENOENT or ECONNREFUSED when nobody listens
 */
export async function connectSocket(directory: string, name: string): Promise<Socket> {
  const opened = openSync(directory, 'r')
  try {
    return await new Promise((resolve, reject) => {
      const socket = connect(`/proc/self/fd/${opened}/${name}`)
      socket.once('error', reject)
      socket.once('connect', () => {
        socket.off('error', reject)
        resolve(socket)
      })
    })
  } finally {
    closeSync(opened)
  }
}

const FILE = 'run.json'

const record = z.object({
  /** Number of the start that the last process was for. */
  run: z.int().default(0),
  /** Number of the start after which the guest shut itself down; 0 for none. */
  ended: z.int().default(0),
  /** Number of the move that the process belongs to; 0 for none. */
  move: z.int().default(0),
  /** Memory that the process has besides that of its definition. */
  paddingKiB: z.int().default(0)
})
export type RunRecord = z.output<typeof record>

export function readRun({ directory }: Pick<GuestPlace, 'directory'>): RunRecord {
  try {
    return record.parse(JSON.parse(readFileSync(join(directory, FILE), 'utf8')))
  } catch {
    return record.parse({})
  }
}

/** Update the given fields. The record is on the disk when this returns. */
export function writeRun(place: Pick<GuestPlace, 'directory'>, change: Partial<RunRecord>): void {
  replaceFileSync(join(place.directory, FILE), JSON.stringify({ ...readRun(place), ...change }))
}
