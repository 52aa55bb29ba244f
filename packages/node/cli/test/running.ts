/** Runs one command line in this process and captures its output. */
import { PassThrough } from 'node:stream'
import { type CommandIo, run } from '../src/index.ts'
import { runLite } from '../src/lite/run.ts'

export interface Ran {
  readonly exit: number
  readonly out: string
  readonly err: string
}
interface RunOptions {
  readonly env?: Record<string, string>
  readonly stdin?: string | NodeJS.ReadableStream
  /** What a user types on a terminal. */
  readonly typed?: string
  readonly columns?: number
  readonly stop?: AbortSignal
  /** Whether stdout is on a full disk. */
  readonly isFull?: boolean
  readonly onOut?: (text: string) => void
}

export const ran = (argv: readonly string[], given: RunOptions = {}): Promise<Ran> =>
  capture(given, io => run(argv, io))
export const ranLite = (argv: readonly string[], given: RunOptions = {}): Promise<Ran> =>
  capture(given, io => runLite(argv, io))

async function capture(given: RunOptions, body: (io: CommandIo) => Promise<number>): Promise<Ran> {
  let out = ''
  let err = ''
  const input = given.typed ?? given.stdin ?? ''
  const stdin = typeof input === 'string' ? new PassThrough().end(input) : input
  const screen = new PassThrough().on('data', chunk => {
    err += String(chunk)
  })
  const isTyped = given.typed !== undefined
  const terminal = given.columns === undefined ? {} : { isTTY: true, columns: given.columns }
  const exit = await body({
    stdout: {
      write: (text, written?: (error?: Error) => void) => {
        if (given.isFull) return written?.(new Error('ENOSPC: no space left on device, write'))
        out += text
        given.onOut?.(text)
        written?.()
      },
      ...terminal
    },
    stderr: isTyped
      ? Object.assign(screen, { isTTY: true })
      : {
          write: text => {
            err += text
          }
        },
    stdin: isTyped ? Object.assign(stdin, { isTTY: true }) : stdin,
    // No home directory, so that no real agent on this machine is found.
    env: { HOME: '/nonexistent', ...given.env },
    stop: given.stop ?? new AbortController().signal
  })
  return { exit, out, err }
}
