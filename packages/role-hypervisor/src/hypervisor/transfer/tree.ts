/**
 * Directories among the disks of a guest, such as the files of a container, as a tar archive: it keeps owners, extended
 * attributes, hard links, devices and holes.
 */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { run } from '@hivemind/system'

const ATTRIBUTES = ['--numeric-owner', '--acls', '--xattrs', '--xattrs-include=*'] as const
const MESSAGE_MAX = 500

/** @returns the archive; it fails when tar does */
export const packTree = (directory: string, signal: AbortSignal): AsyncGenerator<Buffer, void, void> =>
  pack(['--sparse', ...ATTRIBUTES, `--directory=${directory}`, '--file=-', '.'], signal)

/** Only the content of some plain files of a directory, in this order. */
export const packFiles = (
  directory: string, names: readonly string[], signal: AbortSignal
): AsyncGenerator<Buffer, void, void> => pack([`--directory=${directory}`, '--file=-', '--', ...names], signal)

async function * pack (options: readonly string[], signal: AbortSignal): AsyncGenerator<Buffer, void, void> {
  const tar = spawn('tar', ['--create', ...options], {
    stdio: ['ignore', 'pipe', 'pipe'], signal
  })
  const ended = endOf(tar)
  ended.catch(() => {}) // Thrown below, unless the reader has gone.
  for await (const chunk of tar.stdout) yield chunk
  await ended
}

export async function unpackTree (archive: Readable, directory: string, signal: AbortSignal): Promise<void> {
  // With --ignore-zeros it reads to the end of the stream, and does not close it while we still write.
  const options = ['--extract', '--ignore-zeros', '--preserve-permissions', ...ATTRIBUTES]
  const tar = spawn('tar', [...options, `--directory=${directory}`], {
    stdio: ['pipe', 'ignore', 'pipe'], signal
  })
  await Promise.all([endOf(tar), pipeline(archive, tar.stdin)])
}

/** Everything in the directory is on the disk when this resolves. Node has no function for a whole file system. */
export async function syncTree (directory: string): Promise<void> {
  await run('sync', ['--file-system', directory])
}

async function endOf (tar: ReturnType<typeof spawn>): Promise<void> {
  let message = ''
  tar.stderr?.setEncoding('utf8').on('data', (text: string) => { message = (message + text).slice(-MESSAGE_MAX) })
  const [code, signal] = await once(tar, 'close') as [number | null, string | null]
  if (code !== 0) throw new Error(`tar ended with ${code ?? signal}: ${message.trim()}`)
}
