/**
 * Directories among the disks of a guest, such as the files of a container, as a tar archive: it keeps owners, extended
 * attributes, hard links, devices and holes.
 *
 * Anybody may have written an archive. Into an empty directory, GNU tar unpacks it safely: it strips absolute names,
 * refuses `..`, and makes links that lead outside only after all files.
 */

import { type ChildProcess, spawn } from 'node:child_process'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { run } from '@hivemind/system'
import { RefusedError } from './file-client.ts'

/** ACLs are among these attributes, with the numbers of users. `--acls` has their names, which differ between nodes. */
const EXACT = ['--numeric-owner', '--xattrs', '--xattrs-include=*'] as const
/** As earlier releases and their archives have them. */
const ATTRIBUTES = [...EXACT, '--acls'] as const
const MESSAGE_MAX = 500
/** Names stay the bytes that they are, and messages are in English. */
const env = { ...process.env, LC_ALL: 'C' }

type Archive = AsyncGenerator<Buffer, void, void>

/** tar has refused an archive, or has not found room for it. */
export class UnpackError extends RefusedError {}

const treeOptions = (directory: string): readonly string[] => ['--sparse', `--directory=${directory}`, '--file=-', '.']

/** @returns the archive; it fails when tar does */
export const packTree = (directory: string, signal: AbortSignal): Archive =>
  pack([...ATTRIBUTES, ...treeOptions(directory)], signal)

/** For `unpackExactly`. @param prefix - a command that runs tar */
export const packExactly = (directory: string, prefix: readonly string[], signal: AbortSignal): Archive =>
  pack([...EXACT, ...treeOptions(directory)], signal, prefix)

/** Only the content of some plain files of a directory, in this order. */
export const packFiles = (directory: string, names: readonly string[], signal: AbortSignal): Archive =>
  pack([`--directory=${directory}`, '--file=-', '--', ...names], signal)

/** Ends when tar has. */
async function * pack (options: readonly string[], signal: AbortSignal, prefix: readonly string[] = []): Archive {
  const [program = '', ...words] = [...prefix, 'tar', '--create', ...options]
  const tar = spawn(program, words, { stdio: ['ignore', 'pipe', 'pipe'], signal, env })
  const ended = endOf(tar)
  try { yield * tar.stdout } finally { await ended }
  const { error, code, said } = await ended
  if (error !== undefined) throw error
  if (code !== 0) throw new Error(`tar ended with ${code}: ${said}`)
}

/** Attributes that the disk cannot store are left out. */
export async function unpackTree (archive: Readable, directory: string, signal: AbortSignal): Promise<void> {
  await unpack(archive, [...ATTRIBUTES, `--directory=${directory}`], signal)
}

/** @throws also when an attribute is lost, of which tar only warns */
export async function unpackExactly (archive: Readable, directory: string, signal: AbortSignal): Promise<void> {
  const said = await unpack(archive, [...EXACT, '--warning=no-timestamp', `--directory=${directory}`], signal)
  if (said !== '') throw new UnpackError(`cannot unpack all files as they were: ${said}`)
}

/** Ends when tar has: until then it writes to the directory. @returns its warnings */
async function unpack (archive: Readable, options: readonly string[], signal: AbortSignal): Promise<string> {
  // With --ignore-zeros it reads to the end of the stream, and does not close it while we still write.
  const tar = spawn('tar', ['--extract', '--ignore-zeros', '--preserve-permissions', ...options], {
    stdio: ['pipe', 'ignore', 'pipe'], signal, env
  })
  const fed = pipeline(archive, tar.stdin).then(() => undefined, (error: NodeJS.ErrnoException) => error)
  const [{ error, code, said }, failure] = await Promise.all([endOf(tar), fed])
  if (error !== undefined) throw error
  const hasGivenUp = failure?.code === 'EPIPE' || failure?.code === 'ERR_STREAM_PREMATURE_CLOSE'
  if (code !== 0 && (failure === undefined || hasGivenUp)) throw new UnpackError(`tar ended with ${code}: ${said}`)
  if (failure !== undefined) throw failure
  return said
}

/** Everything in the directory is on the disk when this resolves. Node has no function for a whole file system. */
export async function syncTree (directory: string): Promise<void> {
  await run('sync', ['--file-system', directory])
}

interface End {
  /** Why it was not started, or was killed. */
  readonly error: Error | undefined
  readonly code: number | string | null
  readonly said: string
}

async function endOf (tar: ChildProcess): Promise<End> {
  let said = ''
  let error: Error | undefined
  tar.stderr?.setEncoding('utf8').on('data', (text: string) => { said = (said + text).slice(-MESSAGE_MAX) })
  tar.on('error', cause => { error = cause })
  const code = await new Promise<End['code']>(resolve => tar.once('close', (code, signal) => resolve(code ?? signal)))
  return { error, code, said: said.trim() }
}
