/**
 * Packs and unpacks directories, such as the files of a container, as streams of GNU tar. That keeps owners, extended
 * attributes, hard links, devices and holes.
 *
 * Archives are untrusted. GNU tar unpacks them safely into an empty directory: it strips absolute names, refuses `..`,
 * and makes links that lead outside only after all files.
 */

import { type ChildProcess, spawn } from 'node:child_process'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { lastLines, quoteOutput, run } from '@hivemind/system'

/** ACLs are among these attributes, with the numbers of users. `--acls` has their names, which differ between nodes. */
const EXACT = ['--numeric-owner', '--xattrs', '--xattrs-include=*'] as const
/** The options of exported archives and of directories among disks. Earlier releases use the same. */
const ATTRIBUTES = [...EXACT, '--acls'] as const
/** In this locale, tar does not convert names, and its messages are in English. */
const env = { ...process.env, LC_ALL: 'C' }

type Archive = AsyncGenerator<Buffer, void, void>

/** tar or btrfs has refused an archive, or has not found room for it. */
export class UnpackError extends Error {}

const treeOptions = (directory: string, file = '-'): readonly string[] => [
  '--sparse',
  `--directory=${directory}`,
  `--file=${file}`,
  '.'
]

/** @param prefix - a command that runs tar. @returns the archive; it fails when tar does */
export const packTree = (directory: string, signal: AbortSignal, prefix: readonly string[] = []): Archive =>
  pack([...ATTRIBUTES, ...treeOptions(directory)], signal, prefix)

/** For `unpackExactly`. @param prefix - a command that runs tar */
export const packExactly = (directory: string, prefix: readonly string[], signal: AbortSignal): Archive =>
  pack([...EXACT, ...treeOptions(directory)], signal, prefix)

/** The same for the paths in a list, each of which ends with a zero byte. */
export const packListed = (directory: string, list: string, signal: AbortSignal): Archive =>
  pack([...EXACT, '--sparse', `--directory=${directory}`, '--file=-', '--null', `--files-from=${list}`], signal)

/** Like `packTree`, as fast as it can be: the file is neither hashed nor synced. */
export async function packTreeInto(path: string, directory: string, signal: AbortSignal): Promise<void> {
  const options = ['--blocking-factor=512', ...ATTRIBUTES, ...treeOptions(directory, path)]
  await run('tar', ['--create', ...options], { signal, env })
}

/** Only the content of some plain files of a directory, in this order. */
export const packFiles = (directory: string, names: readonly string[], signal: AbortSignal): Archive =>
  pack([`--directory=${directory}`, '--file=-', '--', ...names], signal)

const pack = (options: readonly string[], signal: AbortSignal, prefix: readonly string[] = []): Archive =>
  outputOf(['tar', '--create', ...options], signal, prefix)

/** Stream the stdout of a program. The stream ends only when the program has ended, and fails if the program does. */
export async function* outputOf(
  command: readonly string[],
  signal: AbortSignal,
  prefix: readonly string[] = []
): Archive {
  const [program = '', ...words] = [...prefix, ...command]
  const child = spawn(program, words, { stdio: ['ignore', 'pipe', 'pipe'], signal, env })
  const ended = awaitExit(child)
  try {
    yield* child.stdout
  } finally {
    await ended
  }
  const { error, code, stderr } = await ended
  signal.throwIfAborted()
  if (error !== undefined) throw error
  if (code !== 0) throw new Error(`${command[0]} ended with ${code}: ${stderr}`)
}

/** Attributes that the disk cannot store are left out. */
export async function unpackTree(archive: Readable, directory: string, signal: AbortSignal): Promise<void> {
  await unpack(archive, [...ATTRIBUTES, `--directory=${directory}`], signal)
}

/** @throws also when an attribute is lost, of which tar only warns */
export async function unpackExactly(archive: Readable, directory: string, signal: AbortSignal): Promise<void> {
  const stderr = await unpack(archive, [...EXACT, '--warning=no-timestamp', `--directory=${directory}`], signal)
  if (stderr !== '') throw new UnpackError(`cannot unpack all files intact: ${stderr}`)
}

/** With --ignore-zeros tar reads to the end of the stream, and does not close it while we still write. */
const unpack = async (archive: Readable, options: readonly string[], signal: AbortSignal): Promise<string> =>
  await pipeInto(['tar', '--extract', '--ignore-zeros', '--preserve-permissions', ...options], archive, signal)

/** Pipe an archive into a program, and wait for its end, because it writes files until then. @returns its warnings */
export async function pipeInto(
  command: readonly string[],
  archive: Readable,
  signal: AbortSignal,
  prefix: readonly string[] = []
): Promise<string> {
  const [program = '', ...words] = [...prefix, ...command]
  const child = spawn(program, words, { stdio: ['pipe', 'ignore', 'pipe'], signal, env })
  const fed = pipeline(archive, child.stdin).then(
    () => undefined,
    (error: NodeJS.ErrnoException) => error
  )
  const [{ error, code, stderr }, failure] = await Promise.all([awaitExit(child), fed])
  signal.throwIfAborted()
  if (error !== undefined) throw error
  const hasGivenUp = failure?.code === 'EPIPE' || failure?.code === 'ERR_STREAM_PREMATURE_CLOSE'
  if (code !== 0 && (failure === undefined || hasGivenUp))
    throw new UnpackError(`${command[0]} ended with ${code}: ${stderr}`)
  if (failure !== undefined) throw failure
  return stderr
}

/** Everything in the directory is on the disk when this resolves. Node has no function for a whole file system. */
export async function syncTree(directory: string): Promise<void> {
  await run('sync', ['--file-system', directory])
}

interface End {
  /** Why the program was not started, or was killed. */
  readonly error: Error | undefined
  readonly code: number | string | null
  readonly stderr: string
}

async function awaitExit(child: ChildProcess): Promise<End> {
  let stderr = ''
  let error: Error | undefined
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    stderr = lastLines(stderr + text)
  })
  child.on('error', cause => {
    error = cause
  })
  const code = await new Promise<End['code']>(resolve => child.once('close', (code, signal) => resolve(code ?? signal)))
  return { error, code, stderr: quoteOutput(stderr) }
}
