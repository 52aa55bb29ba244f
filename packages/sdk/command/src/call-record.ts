/**
 * Records the API calls of a command, for its end. A command that has changed something waits for the effect.
 * An error must not claim that nothing was changed if an earlier call has written.
 * And a user who tests a token on the agent's socket is warned if the command has
 * succeeded only through the rights of the local account.
 */

import type { Client, NewEvent, RouteName } from '@hivemind/api'
import type { RoutePermission } from '@hivemind/api/internal'
import { type ErrorDetails, HivemindError, type Warning } from '@hivemind/base'
import { warningOf } from './warning-types.ts'

type Access = Pick<typeof import('@hivemind/api/internal'), 'permissionOf' | 'PATHS'>

const RANKS: readonly RoutePermission[] = ['none', 'viewer', 'operator', 'admin']

/**
 * Routes that are no `GET`, and still leave nothing to wait for: they change nothing, only queue work, or concern only
 * this agent. Any other one is awaited, and so is every new one.
 */
const NOT_AWAITED: ReadonlySet<RouteName> = new Set([
  'role-describe',
  'role-code-send',
  'role-code-share',
  'member-teardown',
  'task-add',
  'task-retry',
  'cron-run',
  'broadcast-send',
  'debug-set',
  'debug-report',
  'https-set',
  'login',
  'logout',
  'sign-on-begin',
  'sign-on-finish'
])

/** Routes that are no `GET`, and whose success need not mean a change: an append may have had each event refused. */
const MAY_CHANGE_NOTHING: ReadonlySet<RouteName> = new Set([
  'role-describe',
  'role-code-send',
  'role-code-share',
  'log-append'
])

export class CallRecord {
  /**
   * Set by a command that is not repeatable: the options with which a second run cannot do the work twice. It is empty
   * if the user has given them.
   */
  exactRetry: readonly string[] | null = null
  /** Set by a command that is not repeatable: what to do if it fails now, and may have changed something. */
  ownHint: string | null = null
  /** The highest rank of permission that a successful call needed. */
  #needed = 0
  /** The last entry that the command wrote; 0 for none. */
  #written = 0
  /** Whether a request has ended without telling if it has changed something. */
  #isInDoubt = false
  /** Whether a request for a change has been accepted. */
  #isAccepted = false
  #changedAtMs: number | null = null
  #isAwaited = true
  /** Set when a token is shown on a socket, where the account has rights of its own. */
  #socket: { readonly account: string; readonly node: string; readonly votes: boolean; readonly rank: number } | null =
    null
  /** The types that the token on the socket may append, if it is a producer's. */
  #events: readonly string[] = []

  /**
   * Wrap a client, so that its calls are recorded.
   *
   * @param showsToken - whether the client sends a token over the agent's socket
   */
  async watch(client: Client, { permissionOf, PATHS }: Access, showsToken: boolean): Promise<Client> {
    if (showsToken) await this.#askAccess(client)
    const note = (route: RouteName): void => {
      this.#needed = Math.max(this.#needed, RANKS.indexOf(permissionOf(route)))
    }
    const noteDoubt = (error: unknown): never => {
      this.#isInDoubt ||= error instanceof HivemindError && error.details.changed === 'unknown'
      throw error
    }
    return {
      ...client,
      call: async (route, ...args) => {
        const sentAtMs = performance.now()
        const changes = PATHS[route].method !== 'GET' && !isDryRun(args[0])
        const reply = await client.call(route, ...args).catch(changes ? noteDoubt : undefined)
        this.#isAccepted ||= changes && !MAY_CHANGE_NOTHING.has(route)
        if (changes && !NOT_AWAITED.has(route)) this.#changedAtMs ??= sentAtMs
        if (route === 'agent-stop' || route === 'leave') this.skipWait() // No agent is left to ask.
        if (route !== 'log-append' || !this.#isProduced(args[0])) note(route)
        this.#written = writtenBy(reply) || this.#written
        return reply
      },
      askRole: async request => {
        const sentAtMs = performance.now()
        const changes = request.reads !== true && request.dryRun !== true
        const reply = await client.askRole(request).catch(changes ? noteDoubt : undefined)
        this.#isAccepted ||= changes
        if (changes) this.#changedAtMs ??= sentAtMs
        return reply
      },
      openTunnel: async request => {
        const opened = await client.openTunnel(request).catch(noteDoubt)
        this.#isAccepted = true
        return opened
      },
      backup: options => {
        note('backup-save')
        return client.backup(options)
      }
    }
  }

  /** When the command sent its first change, by `performance.now()`; null if it has nothing to wait for. */
  get changedAtMs(): number | null {
    return this.#isAwaited ? this.#changedAtMs : null
  }

  /** The command ends without a wait, whatever it sends. */
  skipWait(): void {
    this.#isAwaited = false
  }

  #isProduced(args: unknown): boolean {
    const { events } = (args as { readonly body: { readonly events: readonly NewEvent[] } }).body
    return events.every(({ type }) => this.#events.includes(type))
  }

  async #askAccess(client: Client): Promise<void> {
    // The command itself reports an agent that does not answer.
    const reply = await client.call('access-show', {}, { deadlineMs: ACCESS_MS }).catch(() => null)
    if (reply === null) return
    const { actor: account, node, votes, token } = reply.item
    const permission = token?.permission ?? 'none'
    const rank = RANKS.indexOf(permission === 'deployer' || permission === 'producer' ? 'viewer' : permission)
    this.#socket = { account, node, votes, rank }
    this.#events = token?.events ?? []
  }

  /** The warning for a command that has succeeded although its token may not permit it; otherwise null. */
  get tokenWarning(): Warning | null {
    if (this.#socket === null) return null
    const { account, node, votes, rank } = this.#socket
    if (rank >= (votes ? RANKS.indexOf('admin') : this.#needed)) return null
    return warningOf(
      'token-unused',
      `this is allowed regardless of the token, because ${account} may open the socket of ${node}. To test ` +
        'a token, use it over HTTPS: hivemind context add.'
    )
  }

  /** An error that says "nothing was changed" knows only its own call, and not the earlier ones of the command. */
  withWrites(error: ErrorDetails): ErrorDetails {
    const invitesRepetition = this.#isAccepted && error.retry === 'yes'
    if (error.changed !== 'no' || (this.#written === 0 && !this.#isInDoubt && !invitesRepetition)) return error
    const earlier =
      this.#written === 0
        ? 'an earlier request may have taken effect'
        : `the command had already written entry ${this.#written}`
    return { ...error, message: `${error.message} (${earlier})`, changed: 'unknown' }
  }
}

const ACCESS_MS = 2_000

export function isDryRun(args: unknown): boolean {
  const { body, query } = Object(args) as Partial<Record<'body' | 'query', { readonly dryRun?: unknown }>>
  return String(body?.dryRun ?? query?.dryRun) === 'true'
}

/** The index of the entry that a call has written. It is 0 for reads, dry runs and repeated writes. */
function writtenBy(reply: unknown): number {
  const { kind, item } = Object(reply) as { readonly kind?: string; readonly item?: unknown }
  const { index, txid, unchanged } = Object(item) as { index?: number; txid?: string | null; unchanged?: boolean }
  return kind !== 'LogRow' && txid && unchanged !== true ? (index ?? 0) : 0
}
