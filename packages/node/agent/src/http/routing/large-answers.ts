/** Turns an answer with long lists into JSON in slices, so that no list holds up the agent. The JSON stays the same. */
import type { RouteName } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import { SerialQueue } from '@hivemind/system'
import { runInSlices } from '../../os/slices.ts'
import type { Pieces } from '../streams/stalled-readers.ts'

/** So many items are encoded in one step. A shorter list needs no steps. */
const BATCH_ITEMS = 64
/** Lists lie at most this deep in an answer, as in `item.state.resources`. */
const DEPTH_MAX = 3
/** Answers above this size are encoded one after the other, so that many callers do not multiply the memory. */
const UNQUEUED_BYTES_MAX = 1024 * 1024
const PIECE_CHARACTERS = 64 * 1024

const queue = new SerialQueue()

/** The JSON of a large answer. */
export class EncodedAnswer implements Pieces {
  readonly pieces: Buffer[] = []
  length = 0
}

/** Whether a value has a long list, or an iterator that stands for a list. */
function isLarge(value: unknown, depth = DEPTH_MAX): boolean {
  if (typeof value !== 'object' || value === null) return false
  if (Array.isArray(value)) return value.length > BATCH_ITEMS
  if (value instanceof Iterator) return true
  return depth > 0 && Object.values(value).some(field => isLarge(field, depth - 1))
}

/**
 * @param answer - it must not change meanwhile
 * @param isWanted - false once the caller has gone
 * @returns an `EncodedAnswer`, or the answer itself if it is small
 * @throws {HivemindError} HIVE_CANCELLED
 */
export async function encodeIfLarge(name: RouteName, answer: unknown, isWanted: () => boolean): Promise<unknown> {
  // The answer to an append is short for each event, and must not wait behind long lists.
  if (name === 'log-append' || !isLarge(answer)) return answer
  const encoded = new EncodedAnswer()
  const texts = textsOf(answer, DEPTH_MAX)
  /** @returns whether the text is complete */
  function* encodeUpTo(bytesMax: number): Generator<void, boolean, void> {
    let waiting = ''
    while (encoded.length < bytesMax && isWanted()) {
      const { done, value = '' } = texts.next()
      waiting += value
      if (done === true || waiting.length >= PIECE_CHARACTERS) {
        const piece = Buffer.from(waiting)
        encoded.pieces.push(piece)
        encoded.length += piece.length
        waiting = ''
      }
      if (done === true) return true
      yield
    }
    return false
  }
  const isComplete =
    (await runInSlices(encodeUpTo(UNQUEUED_BYTES_MAX))) ||
    (await queue.run(async () => await runInSlices(encodeUpTo(Infinity))))
  if (!isComplete) throw new HivemindError(errorOf('HIVE_CANCELLED', `the caller of ${name} has gone`))
  return encoded
}

/** Replace the iterator of a list by its items, for a caller on another node. */
export async function withItems(answer: unknown): Promise<unknown> {
  const { items } = Object(answer) as { readonly items?: unknown }
  if (!(items instanceof Iterator)) return answer
  const all: unknown[] = []
  await runInSlices(items.map(item => all.push(item)))
  return { ...(answer as object), items: all }
}

function* textsOf(value: unknown, depth: number): Generator<string, undefined, void> {
  if (!isLarge(value, depth)) yield JSON.stringify(value)
  else if (Array.isArray(value) || value instanceof Iterator) yield* itemTexts(value)
  else {
    const fields = Object.entries(value as object).filter(([, field]) => field !== undefined)
    for (const [at, [name, field]] of fields.entries()) {
      yield `${at === 0 ? '{' : ','}${JSON.stringify(name)}:`
      yield* textsOf(field, depth - 1)
    }
    yield '}'
  }
}

function* itemTexts(items: Iterable<unknown>): Generator<string, void, void> {
  let separator = ''
  let batch: unknown[] = []
  const take = (): string => {
    const text = separator + JSON.stringify(batch).slice(1, -1)
    separator = ','
    batch = []
    return text
  }
  yield '['
  for (const item of items) if (batch.push(item) === BATCH_ITEMS) yield take()
  yield batch.length === 0 ? ']' : `${take()}]`
}
