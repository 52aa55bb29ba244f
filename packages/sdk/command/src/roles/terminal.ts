/**
 * Connects the user's terminal with one that a role has, such as the console of a virtual machine.
 *
 * What the role sends is written as it is, with all control characters, as ssh does. Without a terminal, stdin and
 * stdout are copied.
 */
import { StringDecoder } from 'node:string_decoder'
import { setTimeout as delay } from 'node:timers/promises'
import type { RoleAnswerRow, RoleCommands } from '@hivemind/api'
import { EXIT, type ExitCode } from '@hivemind/base'
import { SerialQueue } from '@hivemind/system'
import type { CommandIo, Context } from '../context.ts'
import { TerminalModes } from '../terminal/modes.ts'
import { sendCommand } from './requests.ts'
import { exitCodeIn, followSize, readSessionStart, sizeOf, valueIn } from './session.ts'

/** Ctrl-], as for `virsh console` and telnet. */
const LEAVE = 0x1d
/** Bytes in one request. */
const TYPED_MAX = 16_384
/** Reading from a pipe pauses while more than this number of bytes is unsent. */
const UNSENT_MAX = 4 * TYPED_MAX
/** Time to send what was typed before Ctrl-]. */
const LAST_KEYS_MS = 1_000

type RoleCommand = RoleCommands['commands'][number]
type Terminal = { readonly terminal: NonNullable<RoleCommand['terminal']> }

export async function runTerminal(
  context: Context,
  role: string,
  command: RoleCommand & Terminal,
  input: unknown,
  on?: string
): Promise<ExitCode> {
  context.calls.skipWait() // A session has had its effect when it ends.
  const { io, progress } = context
  const leave = new AbortController()
  const signal = AbortSignal.any([io.stop, leave.signal])
  const reply = await sendCommand(context, role, command, input, { on, signal })
  const { rows, node, id, title, resizes } = await readSessionStart(reply, role)
  const client = await context.client()
  const ask = { role: command.next?.role ?? role, ask: command.terminal.input, on: node, signal }
  const send = async (input: object): Promise<unknown> => await client.askRole({ ...ask, input: { id, ...input } })
  const size = resizes ? sizeOf(io) : undefined
  if (size !== undefined) await send({ size })
  const typed = new TypedInput(async text => await send({ text }))
  progress.hint(`Connected to ${title} on ${node}. Disconnect with ${io.stdin.isTTY === true ? 'Ctrl-]' : 'Ctrl-C'}.`)
  const releases = [takeInput(io, typed, () => leave.abort()), ...(size === undefined ? [] : [followSize(io, send)])]
  const code = await show(rows, io).finally(() => {
    for (const release of releases) release()
  })
  if (typed.error !== null) throw typed.error
  progress.hint(signal.aborted ? `Left ${title}.` : `${title} has closed the connection.`)
  return code
}

async function show(rows: AsyncIterable<RoleAnswerRow>, { stdout }: CommandIo): Promise<ExitCode> {
  const modes = new TerminalModes()
  let code: ExitCode = EXIT.ok
  try {
    for await (const row of rows) {
      const value = valueIn(row)
      code = exitCodeIn(value) ?? code
      if (typeof value !== 'string') continue
      modes.follow(value)
      stdout.write(value)
    }
  } finally {
    if (stdout.isTTY === true) stdout.write(`${modes.undo}\r\n`)
  }
  return code
}

/** Read what the user types. @returns a function that gives the terminal back */
function takeInput({ stdin }: CommandIo, typed: TypedInput, leave: () => void): () => void {
  const isTerminal = stdin.isTTY === true
  const take = (chunk: Buffer | string): void => {
    const bytes = Buffer.from(chunk as string)
    const end = isTerminal ? bytes.indexOf(LEAVE) : -1
    const sent = typed.send(end < 0 ? bytes : bytes.subarray(0, end))
    void sent.then(() => {
      if (typed.error === null) stdin.resume()
      else leave()
    })
    if (end >= 0) void Promise.race([sent, delay(LAST_KEYS_MS, undefined, { ref: false })]).then(leave)
    if (!isTerminal && typed.unsent > UNSENT_MAX) stdin.pause()
  }
  if (isTerminal) stdin.setRawMode?.(true)
  stdin.on('data', take)
  return () => {
    stdin.off('data', take)
    stdin.pause()
    if (isTerminal) stdin.setRawMode?.(false)
  }
}

/** Sends bytes in their order. Those that come while a request is under way go together in the next one. */
class TypedInput {
  readonly #request: (text: string) => Promise<unknown>
  readonly #decoder = new StringDecoder('utf8')
  #bytes = Buffer.alloc(0)
  readonly #sends = new SerialQueue()
  /** Why the rest cannot be sent. */
  error: unknown = null

  constructor(request: (text: string) => Promise<unknown>) {
    this.#request = request
  }

  get unsent(): number {
    return this.#bytes.length
  }

  /** Never rejects. Resolves when everything is sent, or `error` is set. */
  async send(bytes: Buffer): Promise<void> {
    this.#bytes = Buffer.concat([this.#bytes, bytes])
    await this.#sends.run(async () => {
      await this.#sendAll().catch((error: unknown) => {
        this.error ??= error
      })
    })
  }

  async #sendAll(): Promise<void> {
    while (this.#bytes.length > 0 && this.error === null) {
      const text = this.#decoder.write(this.#bytes.subarray(0, TYPED_MAX))
      this.#bytes = this.#bytes.subarray(TYPED_MAX)
      if (text !== '') await this.#request(text)
    }
  }
}
