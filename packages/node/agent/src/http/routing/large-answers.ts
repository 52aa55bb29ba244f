/** Turns an answer with long lists into JSON in slices, so that no list holds up the agent. The JSON stays the same. */
import type { RouteName } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import { KeyedQueue } from '@hivemind/system'
import { runInSlices } from '../../os/slices.ts'
import type { Caller } from '../auth/authentication.ts'
import type { Pieces } from '../streams/stalled-readers.ts'

/** So many items are encoded in one step. A shorter list needs no steps. */
const BATCH_ITEMS = 64
/** Lists lie at most this deep in an answer, as in `item.state.resources`. */
const DEPTH_MAX = 3
const PIECE_CHARACTERS = 64 * 1024
/** They copy whole tables of the state. Each caller gets one at a time, so that its waiting calls hold no memory. */
const TABLE_ROUTES: ReadonlySet<RouteName> = new Set(['resource-list', 'key-list', 'state-export'])
const ENCODINGS_MAX = 16

const turns = new KeyedQueue()
let encodings = 0

/** The JSON of a large answer. */
export class EncodedAnswer implements Pieces {
  readonly pieces: Buffer[] = []
  length = 0

  add(text: string): void {
    const piece = Buffer.from(text)
    this.pieces.push(piece)
    this.length += piece.length
  }
}

/** Whether a value has a long list, or an iterator that stands for a list. */
function isLarge(value: unknown, depth = DEPTH_MAX): boolean {
  if (typeof value !== 'object' || value === null) return false
  if (Array.isArray(value)) return value.length > BATCH_ITEMS
  if (value instanceof Iterator) return true
  return depth > 0 && Object.values(value).some(field => isLarge(field, depth - 1))
}

interface Asker {
  readonly route: RouteName
  readonly caller: Pick<Caller, 'actor'>
  /** False once the caller has gone. */
  readonly isWaiting: () => boolean
}

/**
 * @param carryOut - its answer must not change afterwards
 * @returns an `EncodedAnswer`, or the answer itself if it is small
 * @throws {HivemindError} HIVE_CANCELLED, or the error of the call
 */
export function encodedIfLarge(asker: Asker, carryOut: () => Promise<unknown>): Promise<unknown> {
  // The answer to an append is short for each event.
  if (asker.route === 'log-append') return carryOut()
  return inTurn(asker, async () => {
    const answer = await carryOut()
    // The answers of other routes have a limit, so encoding one at once is better than holding thousands of them.
    const hasRoom = encodings < ENCODINGS_MAX || TABLE_ROUTES.has(asker.route)
    if (!hasRoom || !isLarge(answer)) return answer
    encodings++
    return await runInSlices(encodeSteps(asker, answer)).finally(() => encodings--)
  })
}

/** The answer with an array in place of an iterator, for a caller on another node. */
export const withItems = (asker: Asker, carryOut: () => Promise<unknown>): Promise<unknown> =>
  inTurn(asker, async () => {
    const answer = await carryOut()
    const { items } = Object(answer) as { readonly items?: unknown }
    if (!(items instanceof Iterator)) return answer
    const all: unknown[] = []
    await runInSlices(items.map(item => all.push(item)))
    return { ...(answer as object), items: all }
  })

function inTurn(asker: Asker, work: () => Promise<unknown>): Promise<unknown> {
  if (!TABLE_ROUTES.has(asker.route)) return work()
  return turns.run(asker.caller.actor, async () => {
    checkWaiting(asker)
    return await work()
  })
}

function checkWaiting({ route, isWaiting }: Asker): void {
  if (!isWaiting()) throw new HivemindError(errorOf('HIVE_CANCELLED', `the caller of ${route} has gone`))
}

function* encodeSteps(asker: Asker, answer: unknown): Generator<void, EncodedAnswer, void> {
  const encoded = new EncodedAnswer()
  let waiting = ''
  for (const text of textsOf(answer, DEPTH_MAX)) {
    checkWaiting(asker)
    if (waiting.length >= PIECE_CHARACTERS) {
      encoded.add(waiting)
      waiting = ''
    }
    waiting += text
    yield
  }
  encoded.add(waiting)
  return encoded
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
