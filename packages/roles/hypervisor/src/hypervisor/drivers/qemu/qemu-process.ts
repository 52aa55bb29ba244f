/**
 * The QEMU process of a guest. It does not depend on this one, and is found again by its pid file, which QEMU locks: so
 * there is one process for each guest. One connection to it stays open, and its events say when to look again.
 */

import { spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { getPriority } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { commandLineOf, sendSignal } from '@hivemind/system'
import type { GuestPlace } from '../driver.ts'
import { FILES } from './command-line.ts'
import { Qmp } from './qmp.ts'
import { connectSocket } from './sockets.ts'

type Place = Pick<GuestPlace, 'directory'>

const LOOK_AGAIN_MS = 10
/** A new process listens soon, unless the node is overloaded. */
const LISTEN_MS = 30_000
/** Time to write what disks have in memory. */
const END_MS = 10_000
/** Time until the system has ended a killed process. It waits for its disks. */
const KILL_MS = 60_000

export class QemuProcess {
  readonly qmp: Qmp
  #state: 'running' | null = null
  #events = 0

  constructor (qmp: Qmp) {
    this.qmp = qmp
    qmp.listen(() => {
      this.#state = null
      this.#events++
    })
  }

  /**
   * The run state in the words of QEMU. While it is `running`, it is only asked for after an event. At the end of a
   * migration it changes without one.
   */
  async state (): Promise<string> {
    if (this.#state !== null) return this.#state
    const events = this.#events
    const { status } = await this.qmp.execute('query-status') as { readonly status: string }
    if (events === this.#events && status === 'running') this.#state = status
    return status
  }
}

const open = new Map<string, Promise<QemuProcess>>()

/** @returns null when there is none */
export async function findProcess (place: Place): Promise<QemuProcess | null> {
  const { directory } = place
  const known = await open.get(directory)
  if (known?.qmp.isOpen === true) return known
  if (processId(place) === null) return null
  const opening = connectTo(place)
  open.set(directory, opening)
  try {
    const found = await opening
    void found.qmp.closed.then(() => { if (open.get(directory) === opening) open.delete(directory) })
    return found
  } catch (error) {
    open.delete(directory)
    if (processId(place) === null) return null
    throw error
  }
}

async function connectTo (place: Place): Promise<QemuProcess> {
  const end = performance.now() + LISTEN_MS
  for (;;) {
    try {
      return new QemuProcess(await Qmp.open(await connectSocket(place.directory, FILES.qmp)))
    } catch (error) {
      if (performance.now() > end || processId(place) === null) throw error
      await delay(LOOK_AGAIN_MS)
    }
  }
}

/** @returns null when no process has this guest */
export function processId ({ directory }: Place): number | null {
  const file = join(directory, FILES.pid)
  try {
    const pid = Number(readFileSync(file, 'utf8'))
    // After a restart of the node, another process may have the number.
    return commandLineOf(pid).includes(file) ? pid : null
  } catch { return null }
}

/**
 * Start QEMU. The guest is stopped until QEMU is told to go on, so one whose start was interrupted never runs.
 *
 * @throws with what QEMU says
 */
export async function startProcess (
  place: Place, program: string, options: readonly string[], signal: AbortSignal
): Promise<QemuProcess> {
  const log = openSync(join(place.directory, FILES.log), 'w', 0o600)
  // Roles have a low priority, which guests do not inherit.
  const child = spawn('nice', ['-n', String(-getPriority()), program, ...options], {
    cwd: place.directory, detached: true, stdio: ['ignore', log, log], env: { PATH: process.env['PATH'] }
  })
  closeSync(log)
  let failure: Error | null = null
  child.once('error', error => { failure = error })
  child.unref()
  while (child.pid === undefined || processId(place) !== child.pid) {
    signal.throwIfAborted()
    if (failure !== null) throw failure
    if (child.exitCode !== null || child.signalCode !== null) throw new Error(`QEMU did not start: ${lastLine(place)}`)
    await delay(LOOK_AGAIN_MS)
  }
  const started = await findProcess(place)
  if (started === null) throw new Error(`QEMU did not start: ${lastLine(place)}`)
  return started
}

function lastLine ({ directory }: Place): string {
  const lines = readFileSync(join(directory, FILES.log), 'utf8').trim().split('\n')
  return lines.at(-1)?.slice(0, 1_000) || 'it said nothing'
}

/** End QEMU, which then writes what disks have in memory. Resolves when it has gone. */
export async function endProcess (place: Place): Promise<void> {
  const since = performance.now()
  let sent: NodeJS.Signals | null = null
  for (let pid = processId(place); pid !== null; pid = processId(place)) {
    const passedMs = performance.now() - since
    if (passedMs > KILL_MS) throw new Error(`process ${pid} of QEMU does not end: it waits for a disk`)
    const next = passedMs > END_MS ? 'SIGKILL' : 'SIGTERM'
    if (next !== sent) sendSignal(pid, next)
    sent = next
    await delay(LOOK_AGAIN_MS)
  }
  // Its end may not have been read from the connection yet.
  const known = await open.get(place.directory)?.catch(() => null)
  known?.qmp.close()
}
