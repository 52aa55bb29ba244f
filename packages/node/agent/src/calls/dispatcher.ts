/**
 * Enforces table.ts. Every call, also one of this node to itself, passes `Dispatcher` before its handler, and every
 * answer of another agent passes `readAnswer` before its caller.
 */
import { HivemindError, LIMITS, type NodeId } from '@hivemind/base'
import type { Kernel } from '@hivemind/kernel'
import { netErrorOf } from '@hivemind/net'
import type { Audit } from '../audit/audit-log.ts'
import { anyMember } from './callers.ts'
import { badRequest, type CallName, callNamed, type Handlers, isCallName, type Values } from './table.ts'

export type Frames = AsyncGenerator<unknown, void, void>

/** The size of one frame of a long answer. */
const CHUNK = { characters: 64 * 1024, items: 50 } as const

interface DispatcherOptions {
  readonly kernel: Pick<Kernel, 'self' | 'control'>
  readonly handlers: Handlers
  readonly audit: Audit
}

export class Dispatcher {
  readonly #options: DispatcherOptions

  constructor(options: DispatcherOptions) {
    this.#options = options
  }

  /** Check the caller and the input, run the handler, and write the audit record. */
  async *answer(name: CallName, input: unknown, from: NodeId, signal: AbortSignal): Frames {
    const call = callNamed(name)
    const {
      kernel: { self, control },
      handlers,
      audit
    } = this.#options
    const misdirected = call.to?.(control, self) ?? null
    if (misdirected !== null) throw new HivemindError(misdirected)
    const denied = from === self ? null : (call.from(control, from) ?? anyMember(control, from))
    if (denied !== null && call.otherwise !== undefined) return yield call.otherwise
    const audited = call.audit?.(Object(input), control.members.get(from)?.name ?? from)
    try {
      if (denied !== null) throw new HivemindError(denied)
      if (!call.input.holds(input)) throw await (call.invalid ?? badRequest(`the call ${name} is malformed`))()
      if (audited?.done !== undefined && audited.isExempt !== true) audit.admit(audited.done)
      const answer = await handlers[name](input as never, from, signal)
      if (audited?.done !== undefined) audit.record(audited.done)
      if (call.framing === 'stream') yield* answer as Frames
      else yield answer
    } catch (error) {
      if (audited !== undefined && error instanceof HivemindError && (denied !== null || audited.recordsErrors))
        audit.record({ ...audited.refused, code: error.code })
      throw error
    }
  }

  /** The answer to another agent, as it travels. */
  async *frames(name: string, input: unknown, from: NodeId, signal: AbortSignal): Frames {
    if (!isCallName(name)) throw unknownCall(name)
    const { framing = 'stream' } = callNamed(name)
    for await (const value of this.answer(name, input, from, signal)) {
      if (framing === 'stream') yield value
      else yield* chunksOf(framing === 'json' ? JSON.stringify(value) : (value as string | unknown[]))
    }
  }
}

export function* chunksOf<Whole extends string | readonly unknown[]>(whole: Whole): Generator<Whole, void, void> {
  const size = typeof whole === 'string' ? CHUNK.characters : CHUNK.items
  for (let at = 0; at < whole.length; at += size) yield whole.slice(at, at + size) as Whole
}

/** Join the chunks of an answer, and check its size and its shape. @throws {HivemindError} HIVE_NET_REFUSED */
export async function* readAnswer<Name extends CallName>(name: Name, frames: Frames): Values<Name> {
  const { framing = 'stream', output, sizeMax = LIMITS.frameBytesMax } = callNamed(name)
  const refuse = (problem: string): HivemindError =>
    new HivemindError(netErrorOf('HIVE_NET_REFUSED', `the answer to "${name}" ${problem}`, { changed: 'unknown' }))
  function checked(value: unknown): never {
    if (output.holds(value)) return value as never
    throw refuse(`is invalid; expected ${output.expected}`)
  }
  const chunks: unknown[] = []
  let size = 0
  for await (const frame of frames) {
    if (sizeMax !== Infinity) size += (typeof frame === 'string' ? frame : JSON.stringify(frame)).length
    if (size > sizeMax) throw refuse(`has more than ${sizeMax} characters`)
    if (framing === 'stream') yield checked(frame)
    else chunks.push(frame)
  }
  if (framing === 'list') yield checked(chunks.flat())
  if (framing === 'text') yield checked(chunks.join(''))
  if (framing === 'json') yield checked(jsonIn(chunks.join('')))
}

function jsonIn(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

export const unknownCall = (name: string): HivemindError =>
  new HivemindError(netErrorOf('HIVE_NET_UNSUPPORTED', `this agent does not support the call "${name.slice(0, 40)}"`))
