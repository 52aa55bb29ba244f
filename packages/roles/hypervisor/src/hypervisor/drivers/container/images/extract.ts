/**
 * Extracts archives of images. GNU tar does it, because libraries for Node lose owners, links and special files that a
 * system needs. It strips absolute names, refuses `..`, and makes links that lead outside only after all files.
 *
 * As with Docker, layers that are compressed with lzip, lzop, lzma or `compress` do not unpack.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdirSync, readFileSync, rmSync, statfsSync, statSync } from 'node:fs'
import { posix } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { lastLines, quoteOutput } from '@hivemind/system'
import { compressionOf, decompress } from '../../../images/formats/examine.ts'
import { readFrom } from '../../../os/files.ts'
import { NAME_ENCODING } from '../../../os/untrusted-paths.ts'

/** Extraction stops below this free space, because an archive can unpack to far more than its own size. */
const FREE_MIN_BYTES = 512 * 1_048_576
const FREE_MIN_FILES = 10_000
/** The names of about a million files. */
const NAMES_BYTES_MAX = 64 * 1_048_576
const WATCH_MS = 200
const BLOCK = 512

const OPTIONS = [
  '--extract',
  '--numeric-owner',
  '--same-owner',
  '--preserve-permissions',
  '--delay-directory-restore',
  // overlayfs obeys `trusted.*` attributes, so an image must not set them.
  '--xattrs',
  '--xattrs-include=*',
  '--xattrs-exclude=trusted.*',
  '--verbose',
  '--quoting-style=literal'
] as const

/**
 * The paths that a layer has entries for, as `/usr/bin`. Other directories are only there because files are in them.
 */
export type Listed = ReadonlySet<string>

/** @throws when it would fill the disk */
export async function extractArchive(archive: string, to: string, signal: AbortSignal): Promise<void> {
  await extract(readFrom(archive, signal), to, signal)
}

export async function extractLayer(layer: string, to: string, signal: AbortSignal): Promise<Listed> {
  const by = await compressionOf(layer)
  const names = await extract(
    withEnd(by === null ? readFrom(layer, signal) : decompress(by, layer, signal)),
    to,
    signal
  )
  return new Set(
    names
      .split('\n')
      .filter(name => name !== '')
      .map(name => posix.resolve('/', name))
  )
}

/** `umoci insert` ends a layer with the last byte of its last file, which Docker accepts and GNU tar does not. */
async function* withEnd(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void, void> {
  let bytes = 0
  for await (const chunk of chunks) {
    bytes += chunk.length
    yield chunk
  }
  yield Buffer.alloc(((BLOCK - (bytes % BLOCK)) % BLOCK) + 2 * BLOCK)
}

/** @returns the names of its entries, one in each line */
async function extract(chunks: AsyncIterable<Buffer>, to: string, signal: AbortSignal): Promise<string> {
  mkdirSync(to)
  chmodSync(to, 0o755) // This can become the root of a container, so its mode must not depend on the agent's umask.
  const names = `${to}.names`
  const excess = new AbortController()
  const check = (): void => {
    const problem = excessIn(to, names)
    if (problem !== null) excess.abort(new Error(problem))
  }
  const watch = setInterval(check, WATCH_MS)
  try {
    await runTar([...OPTIONS, `--directory=${to}`, `--index-file=${names}`], chunks, [signal, excess.signal])
    check()
    excess.signal.throwIfAborted()
    return readFileSync(names, NAME_ENCODING)
  } finally {
    clearInterval(watch)
    rmSync(names, { force: true })
  }
}

function excessIn(directory: string, names: string): string | null {
  const { bavail, bsize, files, ffree } = statfsSync(directory)
  if (bavail * bsize < FREE_MIN_BYTES || (files > 0 && ffree < FREE_MIN_FILES))
    return `the files of the image do not fit on the disk of ${directory}`
  const { size = 0 } = statSync(names, { throwIfNoEntry: false }) ?? {}
  return size > NAMES_BYTES_MAX ? 'a layer of the image has too many files' : null
}

/** This waits for tar even after an abort, because tar writes to the directory until it has ended. */
async function runTar(args: readonly string[], input: AsyncIterable<Buffer>, signals: AbortSignal[]): Promise<void> {
  const signal = AbortSignal.any(signals)
  signal.throwIfAborted()
  const tar = spawn('tar', [...args, '--file=-'], { stdio: ['pipe', 'ignore', 'pipe'] })
  const kill = (): void => {
    tar.kill('SIGKILL')
  }
  signal.addEventListener('abort', kill)
  let stderr = ''
  tar.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr = lastLines(stderr + text)
  })
  // tar reads nothing behind the end of the archive, so a closed pipe is no failure.
  const fed = pipeline(input, tar.stdin).then(
    () => null,
    (error: NodeJS.ErrnoException) =>
      error.code === 'EPIPE' || error.code === 'ERR_STREAM_PREMATURE_CLOSE' ? null : error
  )
  const [code] = await once(tar, 'close').finally(() => signal.removeEventListener('abort', kill))
  signal.throwIfAborted()
  const failure = await fed
  if (failure !== null) throw failure
  if (code !== 0) throw new Error(`cannot unpack the image: ${quoteOutput(stderr)}`)
}
