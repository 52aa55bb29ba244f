/**
 * Distributes the keys of secrets: voters have all keys that the state names, and nobody else has any.
 *
 * A voter without a key asks the others. A node that does not vote any more gives its keys to the voters, and deletes
 * them as soon as a majority has them.
 *
 * The state names no key before the first secret. Until then, each voter offers the key of `init` to every other one,
 * or asks them for it.
 */
import { HivemindError, type NodeId } from '@hivemind/base'
import { type Control, isUnreachable, presentSecretKey } from '@hivemind/control'
import { mayHoldKeys } from '../calls/callers.ts'
import type { PeerCalls } from '../calls/peer-calls.ts'
import type { CallName, Input, Output } from '../calls/table.ts'
import { errorOf } from '../errors.ts'
import type { Logger } from '../os/logging.ts'
import { createKey, keyId } from './cipher.ts'
import { type Keyring, keysFrom } from './keyring.ts'

export interface KeyExchangeOptions {
  readonly self: NodeId
  readonly control: () => Readonly<Control>
  readonly calls: Pick<PeerCalls, 'ask'>
  readonly keyring: Keyring
  readonly log: Pick<Logger, 'info' | 'warn'>
}

const RETRY_MS = 1_000
/** After every voter has said that it does not have a key. */
const LOCKED_MS = 15_000
const CALL_MS = 3_000
const KEYS_MAX = 64

export class KeyExchange {
  readonly #options: KeyExchangeOptions
  /** Voters that this one has given the first key, or that had none to give. */
  readonly #compared = new Set<NodeId>()
  #syncing = false
  #timer: NodeJS.Timeout | null = null
  #stopped = false

  constructor(options: KeyExchangeOptions) {
    this.#options = options
  }

  /** Compare the keys with the state, after each change of it. */
  reconcile(): void {
    const state = this.#options.control()
    for (const id of this.#compared) // A node deletes its keys when it stops voting.
      if (!mayHoldKeys(state, id) || !mayHoldKeys(state, this.#options.self)) this.#compared.delete(id)
    if (this.#stopped || this.#syncing || this.#timer !== null || this.#isSettled()) return
    this.#syncing = true
    void this.#sync()
      .catch((error: unknown) => {
        this.#options.log.warn({ reason: String((error as Error).message) }, 'the keys of secrets were not exchanged')
        return RETRY_MS
      })
      .then(pauseMs => {
        this.#syncing = false
        if (!this.#stopped)
          this.#timer = setTimeout(() => {
            this.#timer = null
            this.reconcile()
          }, pauseMs).unref()
      })
  }

  stop(): void {
    this.#stopped = true
    if (this.#timer !== null) clearTimeout(this.#timer)
  }

  #missing(): readonly string[] {
    const { control, keyring } = this.#options
    return [...control().secretKeys.keys()].filter(id => keyring.get(id) === undefined)
  }

  #isSettled(): boolean {
    const { control, keyring, self } = this.#options
    const state = control()
    if (!state.members.has(self)) return true // The node is still joining, or was removed.
    if (!mayHoldKeys(state, self)) return keyring.newest === ''
    keyring.dropUnused(state.secretKeys, presentSecretKey(state))
    return this.#missing().length === 0 && this.#uncompared().length === 0
  }

  /** Before the first secret: the voters, also future ones, with which the first key is still to be exchanged. */
  #uncompared(): readonly NodeId[] {
    const { control, self, keyring } = this.#options
    const state = control()
    const hasKey = keyring.oldest !== ''
    // Peers accept a first key only from a voter.
    if (state.secretKeys.size > 0 || (hasKey && !state.voters.includes(self))) return []
    const future = hasKey ? state.learners : []
    return [...state.voters, ...future].filter(
      id => id !== self && !this.#compared.has(id) && mayHoldKeys(state, id) && !isUnreachable(state, id)
    )
  }

  /** @returns whether all have answered */
  async #exchangeFirstKey(): Promise<boolean> {
    const { keyring } = this.#options
    const own = keyring.get(keyring.oldest)
    const answers = await Promise.allSettled(
      this.#uncompared().map(async id => {
        if (own === undefined) {
          const keys = keysFrom((await this.#ask(id, 'secret-keys', { ids: [] })).keys) ?? []
          if (keys.length > 0 && keyring.oldest === '') {
            keyring.add(keys.slice(0, 1))
            this.#compared.clear() // Voters that had no key get this one next.
            return
          }
        } else await this.#ask(id, 'secret-keys-take', { keys: [own.toString('base64')] })
        if (own !== undefined || keyring.oldest === '') this.#compared.add(id)
      })
    )
    return answers.every(({ status }) => status === 'fulfilled')
  }

  /** @returns when to look again, in milliseconds */
  async #sync(): Promise<number> {
    const { control, self } = this.#options
    if (!mayHoldKeys(control(), self)) return (await this.handOver()) ? 0 : RETRY_MS
    if (control().secretKeys.size === 0) return (await this.#exchangeFirstKey()) ? 0 : RETRY_MS
    return (await this.fetch(this.#missing())).length === 0 ? LOCKED_MS : RETRY_MS
  }

  /** Give all keys to the voters, and delete them here. @returns false when too few voters could take them */
  async handOver(): Promise<boolean> {
    const { keyring, control, log } = this.#options
    const keys = keyring.ids.filter(id => control().secretKeys.has(id))
    if (!(await this.share(keys))) return false
    if (mayHoldKeys(control(), this.#options.self)) return true
    keyring.clear()
    log.info({}, 'this node does not vote any more, and deleted the keys of secrets')
    return true
  }

  /** Make sure that the others can do without this voter. @throws {HivemindError} HIVE_SECRET_LOCKED */
  async leave(): Promise<void> {
    if (await this.handOver()) return
    const problem = 'the encryption keys for secrets could not be sent to the other voters, and only this node has them'
    throw new HivemindError(errorOf('HIVE_SECRET_LOCKED', problem))
  }

  /** Make a new key that a majority of the voters has. @throws {HivemindError} HIVE_SECRET_LOCKED */
  async create(): Promise<Buffer> {
    const key = createKey()
    this.#options.keyring.add([key])
    if (await this.share([keyId(key)])) return key
    throw new HivemindError(errorOf('HIVE_SECRET_LOCKED', 'a new key did not reach a majority of the voters'))
  }

  /** Send keys to the other voters. @returns whether a majority has them */
  async share(ids: readonly string[]): Promise<boolean> {
    const { control, self, keyring } = this.#options
    if (ids.length === 0) return true
    const keys = ids.flatMap(id => keyring.get(id)?.toString('base64') ?? [])
    const { voters } = control()
    const others = voters.filter(id => id !== self)
    const sent = await Promise.allSettled(others.map(id => this.#ask(id, 'secret-keys-take', { keys })))
    const holders = sent.filter(({ status }) => status === 'fulfilled').length + Number(voters.includes(self))
    return holders > voters.length / 2
  }

  /**
   * Get keys from other voters.
   *
   * @param missing - their IDs; empty for the first key, which the state does not name before it is used
   * @returns voters that may have what is still missing
   */
  async fetch(missing: readonly string[]): Promise<readonly NodeId[]> {
    const { control, self, keyring } = this.#options
    const unreachable: NodeId[] = []
    const has = (): boolean =>
      missing.length === 0 ? keyring.newest !== '' : missing.every(id => keyring.get(id) !== undefined)
    for (const id of control().voters.filter(one => one !== self)) {
      if (has()) return []
      const answer = await this.#ask(id, 'secret-keys', { ids: missing }).catch(() => null)
      const keys = keysFrom(answer?.keys ?? []) ?? []
      if (answer === null) unreachable.push(id)
      keyring.add(keys.filter(key => missing.length === 0 || missing.includes(keyId(key))))
    }
    return has() ? [] : unreachable
  }

  give({ ids }: Input<'secret-keys'>): Output<'secret-keys'> {
    const { keyring } = this.#options
    const wanted = ids.length === 0 ? [keyring.oldest] : ids
    return { keys: wanted.flatMap(id => keyring.get(id)?.toString('base64') ?? []) }
  }

  /** The state says which keys are genuine. A voter may send one before it is in the log. */
  take(input: Input<'secret-keys-take'>, from: NodeId): Output<'secret-keys-take'> {
    const { control, keyring, self } = this.#options
    const state = control()
    const keys = keysFrom(input.keys) ?? []
    const isGenuine = state.voters.includes(from) || keys.every(key => state.secretKeys.has(keyId(key)))
    if (!mayHoldKeys(state, self) || !isGenuine || keys.length === 0 || keys.length > KEYS_MAX)
      throw new HivemindError(errorOf('HIVE_SECRET_DENIED', `${self} does not accept these keys from ${from}`))
    keyring.add(keys)
    return {}
  }

  async #ask<Name extends CallName>(to: NodeId, name: Name, input: Input<Name>): Promise<Output<Name>> {
    return await this.#options.calls.ask(to, name, input, AbortSignal.timeout(CALL_MS))
  }
}
