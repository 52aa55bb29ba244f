/** Broadcasts of the role SDK: sends those of roles, and delivers others to the roles that receive their topic. */
import { NAMES } from '@hivemind/base'
import { type RequestInput, receiveAsk } from '@hivemind/role/protocol'
import type { Broadcasts } from '../../calls/broadcasts.ts'
import type { Logger } from '../../os/logging.ts'
import type { RequestHandlers } from './role-requests.ts'

/** The agent waits this long for a role to handle a broadcast. The role's handler is not cancelled afterwards. */
const RECEIVE_MS = 10_000

/** The handler of `context.broadcast`. */
export const broadcastRequests = (broadcasts: Pick<Broadcasts, 'send'>): RequestHandlers<'broadcast'> => ({
  async broadcast(_caller, input) {
    const { topic, value = null } = input as RequestInput<'broadcast'>
    if (!NAMES.word.pattern.test(topic)) throw new TypeError(`${topic} is no topic, ${NAMES.word.expected}`)
    await broadcasts.send(topic, value)
  }
})

/** Sends a request to the role process. */
type AskRole = (name: string, input: unknown, readsOnly: boolean, deadlineMs: number) => Promise<unknown>

/** Delivers broadcasts to one role, while its process runs. */
export class BroadcastDelivery {
  readonly #broadcasts: Pick<Broadcasts, 'listen'>
  readonly #log: Pick<Logger, 'warn'>
  readonly #ask: AskRole
  #end: () => void = () => {}

  constructor(broadcasts: Pick<Broadcasts, 'listen'>, log: Pick<Logger, 'warn'>, ask: AskRole) {
    this.#broadcasts = broadcasts
    this.#log = log
    this.#ask = ask
  }

  /** The process has started, and receives these topics. */
  start(role: string, topics: readonly string[]): void {
    this.stop()
    if (topics.length === 0) return
    this.#end = this.#broadcasts.listen(({ topic, value, from }) => {
      if (!topics.includes(topic)) return
      this.#ask(receiveAsk(topic), { value, from }, false, RECEIVE_MS).catch((error: Error) => {
        this.#log.warn({ role, topic, reason: error.message }, 'a role did not handle a broadcast')
      })
    })
  }

  stop(): void {
    this.#end()
  }
}
