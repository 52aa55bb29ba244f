/** The serial port of a guest, and the file with what it wrote last. */

import { appendFileSync, closeSync, existsSync, openSync, readSync, renameSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import { replaceFileSync } from '@hivemind/system'
import type { OutputFiles } from '../../driver.ts'
import { unlessFull } from '../../os/files.ts'
import type { GuestPlace } from '../../own-driver.ts'
import { FILES } from './command-line.ts'
import { connectSocket } from './qemu-process.ts'

type Place = Pick<GuestPlace, 'directory'>

const LOG_BYTES_MAX = 1_048_576
/** How much earlier output a user sees on opening the console. */
const RECENT_BYTES = 2_048
/** Enough for a kernel panic with its call trace. */
const NEW_BYTES_MAX = 65_536

/** The stream begins with the guest's last lines. QEMU serves one connection at a time, so a second one waits. */
export async function openConsole(place: Place): Promise<Duplex> {
  try {
    const socket = await connectSocket(place.directory, FILES.console)
    const recent = recentOutput(place)
    if (recent.length > 0) socket.unshift(recent)
    return socket
  } catch (error) {
    throw new Error('the guest is not running, so it has no console', { cause: error })
  }
}

export function recentOutput(place: Place): Buffer {
  const end = readEnd(join(place.directory, FILES.consoleLog), RECENT_BYTES)
  return end.length < RECENT_BYTES ? end : end.subarray(end.indexOf(10) + 1)
}

/** @returns a function that reads the end of what the guest has written since its last call, and never throws */
export function newOutputReader({ directory }: Place): () => string {
  const path = join(directory, FILES.consoleLog)
  let offset = 0
  return () => {
    try {
      const { size } = statSync(path)
      const bytes = size < offset ? size : size - offset
      offset = size
      return readEnd(path, Math.min(bytes, NEW_BYTES_MAX)).toString('latin1')
    } catch {
      return ''
    }
  }
}

export const consoleFiles = ({ directory }: Place): OutputFiles => ({
  paths: [`${FILES.consoleLog}.old`, FILES.consoleLog].map(name => join(directory, name))
})

/** Rotate the log at a start, so that the console does not begin with the output of the previous run. */
export function beginConsoleLog({ directory }: Place): void {
  const path = join(directory, FILES.consoleLog)
  if (!existsSync(path)) return
  // The first line of the new run would continue an unfinished one, such as a prompt.
  if (readEnd(path, 1).some(byte => byte !== 10)) unlessFull(() => appendFileSync(path, '\n'))
  renameSync(path, `${path}.old`)
}

/** QEMU appends to its file without a limit. What is written while this copies the end of it may be missing. */
export function limitConsoleLog({ directory }: Place, bytesMax = LOG_BYTES_MAX): void {
  const path = join(directory, FILES.consoleLog)
  const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0
  if (size <= bytesMax) return
  const end = readEnd(path, bytesMax)
  truncateSync(path)
  replaceFileSync(`${path}.old`, end, { durable: false })
}

function readEnd(path: string, bytes: number): Buffer {
  let file: number
  try {
    file = openSync(path, 'r')
  } catch {
    return Buffer.alloc(0)
  }
  try {
    const { size } = statSync(path)
    const end = Buffer.alloc(Math.min(bytes, size))
    return end.subarray(0, readSync(file, end, 0, end.length, size - end.length))
  } finally {
    closeSync(file)
  }
}
