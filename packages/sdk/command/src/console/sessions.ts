/**
 * Who may use a console proxy. The page signs in as it does at an agent, but these sessions are only in the memory of
 * the proxy: the browser never has a token that works anywhere else.
 */
import { setMaxListeners } from 'node:events'
import { newLogin, readAccessToken, readLogin } from '@hivemind/api/internal'

const SESSION_MS = 12 * 3_600_000
/** A new session beyond this number ends the oldest one. */
const SESSIONS_MAX = 64

export class Sessions {
  #login = newLogin('ui')
  /** The sessions by the hash of their token, the oldest first. The time of a lookup then reveals no secret. */
  readonly #sessions = new Map<string, AbortController>()

  /** The secret of the link. */
  get login(): string {
    return this.#login.text
  }

  /** Make the current link invalid. Sessions that have begun with it continue. */
  renewLogin(): void {
    this.#login = newLogin('ui')
  }

  /** Begin a session for the token that the page has made. @returns false if the login is wrong */
  begin(login: string, hash: string): boolean {
    if (readLogin(login)?.hash !== this.#login.hash) return false
    if (this.#sessions.has(hash)) return true
    const [oldest = ''] = this.#sessions.keys()
    if (this.#sessions.size >= SESSIONS_MAX) this.#end(oldest)
    const ended = new AbortController()
    setMaxListeners(0, ended.signal) // Each call in progress listens.
    this.#sessions.set(hash, ended)
    setTimeout(() => this.#end(hash), SESSION_MS).unref()
    return true
  }

  /** @returns a signal that aborts when the session ends; undefined if the token has none */
  find(token: string): AbortSignal | undefined {
    return this.#sessions.get(hashOf(token))?.signal
  }

  end(token: string): void {
    this.#end(hashOf(token))
  }

  #end(hash: string): void {
    this.#sessions.get(hash)?.abort()
    this.#sessions.delete(hash)
  }
}

const hashOf = (token: string): string => readAccessToken(token)?.hash ?? ''
