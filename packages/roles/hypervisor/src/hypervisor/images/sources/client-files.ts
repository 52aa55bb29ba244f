/**
 * Reads files of the client that has sent an ask, and tells that client the progress.
 *
 * The streamed answer says which bytes the node wants, and the client sends them with the ask `upload-part`. So the
 * node sets the pace, and can skip the layers that it already has.
 */
import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { zstdDecompressSync } from 'node:zlib'

/** A part of this size still fits into one message to a role when it is encoded as base64. */
export const PART_BYTES = 512 * 1_024
const PARTS_AHEAD = 4
const ANSWER_MS = 120_000

export class MissingFileError extends Error {}

/**
 * Read at most `PART_BYTES`; fewer come at the end of the file.
 *
 * @param file - the client's name for a file, or `NAME/PATH` for one in a directory
 * @throws {MissingFileError}
 */
export type ReadPart = (file: string, start: number, bytes: number) => Promise<Buffer>

export class Uploads {
  readonly #awaited = new Map<string, (content: string | null) => void>()

  /** @param content - compressed with zstd, in base64; null if there is no such file */
  receive(id: string, content: string | null): void {
    this.#awaited.get(id)?.(content)
  }

  /** The answer of an ask that reads files of its caller. It ends with the result of `work`. */
  during<Result>(
    signal: AbortSignal,
    work: (read: ReadPart, say: (text: string) => void) => Promise<Result>
  ): AsyncGenerator<unknown, void, void> {
    return withProgress(
      async (say, send) =>
        await work(async (file, start, bytes) => {
          const content = await this.#request(id => send({ read: { id, file, start, bytes } }), signal)
          if (content === null) throw new MissingFileError(`the upload has no "${file}"`)
          return zstdDecompressSync(Buffer.from(content, 'base64'), { maxOutputLength: Math.max(1, bytes) })
        }, say)
    )
  }

  async #request(send: (id: string) => void, signal: AbortSignal): Promise<string | null> {
    signal.throwIfAborted()
    const id = randomUUID()
    const { promise, resolve, reject } = Promise.withResolvers<string | null>()
    const giveUp = (): void => reject(new Error('the client stopped sending data; run the command again'))
    const timer = setTimeout(giveUp, ANSWER_MS)
    signal.addEventListener('abort', giveUp)
    this.#awaited.set(id, resolve)
    send(id)
    try {
      return await promise
    } finally {
      clearTimeout(timer)
      signal.removeEventListener('abort', giveUp)
      this.#awaited.delete(id)
    }
  }
}

/** Read a file, or a range of it, with several parts requested ahead. */
export async function* chunksOf(
  read: ReadPart,
  file: string,
  start = 0,
  bytes = Number.POSITIVE_INFINITY
): AsyncGenerator<Buffer, void, void> {
  const coming: Array<Promise<Buffer>> = []
  for (let offset = 0; ;) {
    for (; coming.length < PARTS_AHEAD && offset < bytes; offset += PART_BYTES) {
      const next = read(file, start + offset, Math.min(PART_BYTES, bytes - offset))
      next.catch(() => {}) // The error is thrown when this part is awaited.
      coming.push(next)
    }
    const chunk = await coming.shift()
    if (chunk === undefined) return
    yield chunk
    if (chunk.length < PART_BYTES) return
  }
}

const PROGRESS_MS = 500

/** Long work whose progress is streamed. `say` replaces the last message; each value of `send` is delivered at once. */
export type ReportedWork<Result> = (say: (text: string) => void, send: (value: object) => void) => Promise<Result>

export async function* withProgress<Result>(work: ReportedWork<Result>): AsyncGenerator<unknown, void, void> {
  const values: object[] = []
  let text = ''
  let said = ''
  let saidMs = Number.NEGATIVE_INFINITY
  let isDone = false
  let wake = (): void => {}
  const result = work(
    now => {
      text = now
    },
    value => {
      values.push(value)
      wake()
    }
  ).finally(() => {
    isDone = true
    wake()
  })
  result.catch(() => {}) // Thrown below, unless the caller has gone.
  while (!isDone) {
    if (text !== said && performance.now() - saidMs >= PROGRESS_MS) {
      said = text
      saidMs = performance.now()
      yield said
    }
    yield* values.splice(0)
    if (values.length === 0 && !isDone)
      await Promise.race([
        new Promise<void>(resolve => {
          wake = resolve
        }),
        delay(PROGRESS_MS)
      ])
  }
  yield await result
}
