/** NDJSON over a stream: values arrive in order however the stream is split, and an invalid line ends it. */
import { Duplex, PassThrough } from 'node:stream'
import * as fc from 'fast-check'
import t from 'tap'
import { NdjsonStream } from '../../src/protocol/ndjson.ts'

interface Received {
  readonly values: unknown[]
  readonly broken: string[]
}

async function readPieces(pieces: readonly Buffer[], lineMax = 1_000): Promise<Received> {
  const input = new PassThrough()
  // @ts-expect-error The types allow only a pair of web streams, but Node also takes its own.
  const stream = Duplex.from({ readable: input, writable: new PassThrough() })
  const found: Received = { values: [], broken: [] }
  new NdjsonStream({
    stream,
    lineMax,
    linesPerTurn: 3,
    read: value => found.values.push(value),
    broken: reason => found.broken.push(reason)
  })
  for (const piece of pieces) input.write(piece)
  input.end()
  // After several turns of the event loop without a new value, everything was read.
  for (let idleTurns = 0, count = 0; idleTurns < 20; idleTurns = count === found.values.length ? idleTurns + 1 : 0) {
    count = found.values.length
    await new Promise(resolve => setImmediate(resolve))
  }
  stream.destroy()
  return found
}

t.test('values arrive in order, however the stream is split', async () => {
  await fc.assert(
    fc.property(fc.array(fc.jsonValue(), { maxLength: 20 }), fc.integer({ min: 1, max: 7 }), async (values, size) => {
      const bytes = Buffer.from(values.map(value => `${JSON.stringify(value)}\n`).join(''))
      const pieces = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
        bytes.subarray(at * size, (at + 1) * size)
      )
      const found = await readPieces(pieces, 100_000)
      return JSON.stringify(found.values) === JSON.stringify(values) && found.broken.length === 0
    }),
    { numRuns: 100 }
  )
})

t.test('a line that is too long ends the stream, complete or not', async t => {
  t.match(await readPieces([Buffer.from(`"${'x'.repeat(2_000)}"\n1\n`)]), {
    values: { length: 0 },
    broken: [/at most 1000/]
  })
  t.match(await readPieces([Buffer.from('x'.repeat(2_000))]), { values: { length: 0 }, broken: [/longer than 1000/] })
})

t.test('a line that is not JSON ends the stream, and nothing after it is read', async t => {
  t.match(await readPieces([Buffer.from('1\n{\n2\n')]), { values: [1], broken: [/is not JSON/] })
})
