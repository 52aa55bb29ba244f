/**
 * The lines of a log of any size, also with gzip or in UTF-16. Each character stands for one byte, since clients write
 * into a log what they like, and that is what has to be sent again.
 */
import { pipeline, Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { encodingOf } from '@hivemind/base'

type Chunks = AsyncIterable<Buffer>

/** A recorded request with the largest body. Longer lines are cut here. */
const LINE_BYTES_MAX = 524_288

const HEAD_BYTES = 4
const GZIP = '1f8b'
/** By the first bytes of their files. */
const OTHER_PACKERS = { '28b52ffd': 'zstd', '425a68': 'bzip2', 'fd377a58': 'xz', '504b0304': 'zip' }
/** It may stand in the middle of files that were joined. */
const BYTE_ORDER_MARK = /^\xef\xbb\xbf/

/** The lines, without their ends. @throws when the file cannot be read or unpacked */
export async function * linesOf (source: AsyncIterable<string | Uint8Array>): AsyncGenerator<string> {
  let [rest, endedWithReturn] = ['', false]
  for await (const chunk of asUtf8(unpacked(source))) {
    if (chunk.length === 0) continue
    const text = chunk.toString('latin1')
    const lines = text.slice(endedWithReturn && text.startsWith('\n') ? 1 : 0).split(/\r\n|\n|\r/)
    endedWithReturn = text.endsWith('\r')
    lines[0] = rest.length < LINE_BYTES_MAX ? rest + lines[0] : rest
    rest = lines.pop() ?? ''
    for (const line of lines) yield cleaned(line)
  }
  if (rest !== '') yield cleaned(rest)
}

const cleaned = (line: string): string => line.slice(0, LINE_BYTES_MAX).replace(BYTE_ORDER_MARK, '')

async function withHead (source: AsyncIterable<string | Uint8Array>): Promise<{ head: Buffer, all: Chunks }> {
  const chunks = source[Symbol.asyncIterator]()
  let head = Buffer.alloc(0)
  while (head.length < HEAD_BYTES) {
    const { done, value } = await chunks.next()
    if (done === true) break
    head = Buffer.concat([head, Buffer.from(value as Uint8Array)])
  }
  async function * all (): Chunks {
    try {
      yield head
      for await (const chunk of { [Symbol.asyncIterator]: () => chunks }) yield Buffer.from(chunk as Uint8Array)
    } finally { await chunks.return?.() }
  }
  return { head, all: all() }
}

async function * unpacked (source: AsyncIterable<string | Uint8Array>): Chunks {
  const { head, all } = await withHead(source)
  const magic = head.toString('hex', 0, HEAD_BYTES)
  const [, packer] = Object.entries(OTHER_PACKERS).find(([start]) => magic.startsWith(start)) ?? []
  if (packer !== undefined) throw new Error(`it is packed with ${packer}; unpack it, for example into a pipe`)
  // Reading the result throws its errors.
  yield * magic.startsWith(GZIP) ? pipeline(Readable.from(all), createGunzip(), () => {}) : all
}

async function * asUtf8 (source: Chunks): Chunks {
  const { head, all } = await withHead(source)
  const encoding = encodingOf(head)
  if (encoding === 'utf-8') return yield * all
  const decoder = new TextDecoder(encoding)
  for await (const chunk of all) yield Buffer.from(decoder.decode(chunk, { stream: true }))
}
