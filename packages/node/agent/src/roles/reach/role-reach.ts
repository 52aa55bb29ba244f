/**
 * Reaches roles from any node: chooses holders of a role, and calls their agents.
 *
 * The agent of a holder never forwards a request, so there are no loops. A request is repeated on another holder only
 * if no role got it.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { errorFactory, HivemindError, type NodeId, sharedErrors } from '@hivemind/base'
import { enableCommandOf } from '@hivemind/catalogue'
import { type Control, fenceOf, grantsOf, isUnreachable, type Role, worksOn } from '@hivemind/control'
import { roleErrorOf } from '@hivemind/role/protocol'
import type { AnswerPart, Input, Output } from '../../calls/table.ts'
import { shuffled } from '../../calls/voters.ts'
import { claimantIn, type RoleCall, type RoleHandlers, type RoleReachOptions, roleCallHandlers } from './handlers.ts'

/** A part of an answer, or why there is none, and the node that it comes from. */
export type FromNode<Part> = { readonly node: NodeId } & (
  | { readonly part: Part; readonly error?: never }
  | { readonly error: HivemindError; readonly part?: never }
)

/** The input of a call, to which `askNode` adds the deadline. */
type Request<Name extends RoleCall> = Omit<Input<Name>, 'deadlineMs'> & { readonly role: string }
type Parts<Name extends RoleCall> = AsyncGenerator<FromNode<Output<Name>>, void, void>

/** Holders that one request can ask. */
const HOLDERS_MAX = 256
/** Holders that are tried, one after the other, until one gets the request. */
const TRIES_MAX = 4
/** A role whose node has crashed works elsewhere after some five seconds. */
const MOVE_MS = 8_000
const RETRY_MS = 100
/** For so long a query waits for a role that does not work on its node, before it is answered from the log. */
const RESTART_MS = 1_000

const sharedErrorOf = errorFactory(sharedErrors)

interface Options extends RoleReachOptions {
  readonly hasLostQuorum: () => boolean
}

export class RoleReach {
  readonly #options: Options
  readonly handlers: RoleHandlers

  constructor(options: Options) {
    this.#options = options
    this.handlers = roleCallHandlers(options)
  }

  /**
   * Ask one holder of a role: this node if it holds the role, otherwise one that can be reached.
   *
   * @throws {HivemindError} the error of the holder; HIVE_ROLE_ELSEWHERE, HIVE_TIMEOUT
   */
  async *askAny<Name extends RoleCall>(
    role: string,
    name: Name,
    input: Request<Name>,
    deadlineMs: number,
    signal: AbortSignal
  ): Parts<Name> {
    const { self, control } = this.#options
    if (fenceOf(control(), role, self) !== null) return yield* this.askNode(self, name, input, deadlineMs, signal)
    const holders = shuffled(this.#holdersOf(role).filter(id => !isUnreachable(control(), id))).slice(0, TRIES_MAX)
    let last = withoutHolder(control(), role)
    for (const node of holders) {
      let answered = false
      try {
        for await (const part of this.askNode(node, name, { ...input, passedOn: true }, deadlineMs, signal)) {
          answered = true
          yield part
        }
        return
      } catch (error) {
        if (answered || !isElsewhere(error)) throw error
        last = error
      }
    }
    throw last
  }

  /** As `askAny`, but wait for a role that starts, or moves. @param missed - called whenever no role got it */
  async *askSoon<Name extends RoleCall>(
    role: string,
    name: Name,
    input: Request<Name>,
    deadlineMs: number,
    signal: AbortSignal,
    missed = (): void => {}
  ): Parts<Name> {
    const endMs = performance.now() + Math.min(deadlineMs * 0.8, MOVE_MS)
    for (;;) {
      let answered = false
      try {
        for await (const part of this.askAny(role, name, input, deadlineMs, signal)) {
          answered = true
          yield part
        }
        return
      } catch (error) {
        const isMoving = !answered && isElsewhere(error) && this.#mayStart(role)
        if (!isMoving || performance.now() > endMs) throw error
      }
      missed()
      await delay(RETRY_MS, undefined, { signal })
    }
  }

  /** A role with a fixed number of holders needs a lease, which only a quorum gives. */
  #mayStart(name: string): boolean {
    const role = this.#options.control().roles.get(name)
    return role !== undefined && (role.holders === 0 || !this.#options.hasLostQuorum())
  }

  /** As `askSoon`, for a query that the role can answer from the log: it does so here if no holder answers. */
  async *query(
    request: { readonly role: string; readonly ask: string; readonly input: unknown },
    deadlineMs: number,
    signal: AbortSignal
  ): AsyncGenerator<FromNode<AnswerPart>, void, void> {
    const { self, control } = this.#options
    const { role, ask, input } = request
    const answered = new AbortController()
    const needless = new AbortController()
    const endMs = performance.now() + deadlineMs
    let dueMs = endMs - deadlineMs / 2
    const missed = (): void => {
      dueMs = Math.min(dueMs, performance.now() + RESTART_MS)
    }
    const parts = this.askSoon(
      role,
      'role-ask',
      request,
      deadlineMs,
      AbortSignal.any([signal, needless.signal]),
      missed
    )
    const standby = (async () => {
      while (performance.now() < dueMs && this.#holdersOf(role).some(id => !isUnreachable(control(), id)))
        await delay(RETRY_MS, null, { signal: answered.signal })
      return { answer: await this.askStandby(role, ask, input, endMs - performance.now()) }
    })().catch((error: unknown) =>
      error instanceof HivemindError && error.code === 'HIVE_ROLE_DECLINED' ? error : null
    )
    const first = parts
      .next()
      .catch(async (error: unknown) => {
        if (!isSilent(error)) throw error
        dueMs = 0
        return (await standby) ?? Promise.reject(error)
      })
      .finally(() => answered.abort())
    const found = await Promise.race([first, standby.then(async one => one ?? (await first))])
    if ('value' in found) {
      if (found.done !== true) yield found.value
      return yield* parts
    }
    needless.abort()
    void parts.return()
    if (found instanceof HivemindError) throw found
    yield { node: self, part: { ...found, fromLog: true } }
  }

  /** Ask a process on this node that does not hold the role. @throws {HivemindError} as `Roles.askStandby` */
  async askStandby(role: string, ask: string, input: unknown, deadlineMs: number): Promise<unknown> {
    return await (await this.#options.roles()).askStandby(role, ask, input, deadlineMs)
  }

  /**
   * Ask all holders of a role at the same time.
   *
   * @throws {HivemindError} HIVE_ROLE_ELSEWHERE when there are none, HIVE_ROLE_ASK when there are too many
   */
  async *askAll<Name extends RoleCall>(
    role: string,
    name: Name,
    input: Request<Name>,
    deadlineMs: number,
    signal: AbortSignal
  ): Parts<Name> {
    const holders = this.#holdersOf(role)
    if (holders.length === 0) throw withoutHolder(this.#options.control(), role)
    if (holders.length > HOLDERS_MAX) {
      const message = `role ${role} has ${holders.length} holders, and at most ${HOLDERS_MAX} can be asked at once`
      throw new HivemindError(roleErrorOf('HIVE_ROLE_ASK', message, { hint: 'Choose a node with --on NODE.' }))
    }
    const asked = holders.map(node => this.#askOrReport(node, name, input, deadlineMs, signal))
    yield* mergeAll(asked)
  }

  /**
   * Ask the agent of one node.
   *
   * @param deadlineMs - time until the first part of the answer
   * @throws {HivemindError} the error of that agent; HIVE_ROLE_ELSEWHERE when it cannot be asked; HIVE_TIMEOUT
   */
  async *askNode<Name extends RoleCall>(
    node: NodeId,
    name: Name,
    input: Request<Name>,
    deadlineMs: number,
    signal: AbortSignal
  ): Parts<Name> {
    const late = new AbortController()
    const timer = setTimeout(() => late.abort(this.#lateError(node, deadlineMs)), deadlineMs)
    try {
      const either = AbortSignal.any([signal, late.signal])
      const request = { ...input, deadlineMs } as Input<Name>
      for await (const part of this.#options.calls.stream(node, name, request, either, claimantIn(input))) {
        clearTimeout(timer)
        yield { node, part }
      }
    } catch (error) {
      throw this.#explained(node, error)
    } finally {
      clearTimeout(timer)
    }
  }

  async *#askOrReport<Name extends RoleCall>(
    node: NodeId,
    ...given: [Name, Request<Name>, number, AbortSignal]
  ): Parts<Name> {
    try {
      if (isUnreachable(this.#options.control(), node))
        throw new HivemindError(roleErrorOf('HIVE_ROLE_ELSEWHERE', `${this.#nameOf(node)} is unreachable`))
      yield* this.askNode(node, ...given)
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error
      yield { node, error }
    }
  }

  #holdersOf(name: string): readonly NodeId[] {
    const control = this.#options.control()
    const role = control.roles.get(name)
    if (role === undefined) return []
    return role.holders > 0 ? grantsOf(control, name).map(({ member }) => member) : membersOf(control, role)
  }

  /** Translate a network error into one about the role and the node, which the caller understands. */
  #explained(node: NodeId, error: unknown): unknown {
    if (!(error instanceof HivemindError) || !error.code.startsWith('HIVE_NET_')) return error
    const name = this.#nameOf(node)
    const { changed } = error.details
    const failure = changed === 'no' ? 'cannot be reached' : 'did not finish its answer'
    const message = `the agent of ${name} ${failure}: ${error.message}`
    return new HivemindError(roleErrorOf('HIVE_ROLE_ELSEWHERE', message, { changed }), { cause: error })
  }

  #lateError(node: NodeId, deadlineMs: number): HivemindError {
    const message = `the agent of ${this.#nameOf(node)} did not answer in ${deadlineMs} ms`
    return new HivemindError(sharedErrorOf('HIVE_TIMEOUT', message, { changed: 'unknown' }))
  }

  #nameOf(node: NodeId): string {
    return this.#options.control().members.get(node)?.name ?? node
  }
}

const membersOf = (control: Readonly<Control>, role: Role): readonly NodeId[] =>
  [...control.members.keys()].filter(id => worksOn(control, role, id))

/** Whether no role got the request. */
const isElsewhere = (error: unknown): error is HivemindError =>
  error instanceof HivemindError && error.code === 'HIVE_ROLE_ELSEWHERE' && error.details.changed === 'no'

/** Whether no holder has answered. */
const isSilent = (error: unknown): boolean =>
  error instanceof HivemindError && ['HIVE_ROLE_ELSEWHERE', 'HIVE_ROLE_ENDED', 'HIVE_TIMEOUT'].includes(error.code)

function withoutHolder({ roles }: Readonly<Control>, name: string): HivemindError {
  const enable = enableCommandOf(name, roles)
  return new HivemindError(
    roles.has(name)
      ? roleErrorOf('HIVE_ROLE_ELSEWHERE', `role ${name} is not running on any reachable node`)
      : roleErrorOf(
          'HIVE_ROLE_ELSEWHERE',
          `no role "${name}" is enabled`,
          enable === undefined ? {} : { hint: `Enable it with: ${enable}` }
        )
  )
}

/** Merge several generators into one that yields their values as they come. None runs ahead of the reader. */
export async function* mergeAll<Value>(
  sources: ReadonlyArray<AsyncGenerator<Value, void, void>>
): AsyncGenerator<Value, void, void> {
  const running = new Set(sources)
  const ready: Array<readonly [AsyncGenerator<Value, void, void>, IteratorResult<Value, void>]> = []
  const failures: unknown[] = []
  let wake = (): void => {}
  // Not Promise.race: it would add a reaction to the promise of an idle source for each value of the others.
  const advance = (source: AsyncGenerator<Value, void, void>): void => {
    source
      .next()
      .then(
        result => ready.push([source, result]),
        error => failures.push(error)
      )
      .then(() => wake())
  }
  for (const source of sources) advance(source)
  try {
    while (running.size > 0) {
      const next = ready.shift()
      if (next === undefined) {
        if (failures.length > 0) throw failures[0]
        await new Promise<void>(resolve => {
          wake = resolve
        })
        continue
      }
      const [source, result] = next
      if (result.done === true) running.delete(source)
      else {
        yield result.value
        advance(source)
      }
    }
  } finally {
    for (const source of running) source.return().catch(() => {})
  }
}
