/**
 * The facts that a node publishes about one guest: its state, its problem, the progress of its move, and whether its
 * disks are kept.
 */

import { isDeepStrictEqual } from 'node:util'
import { disksLine, moveOf, nodesOf, type ProblemCode } from '@hivemind/contracts'
import { steadyNow } from '@hivemind/role'
import type { GuestFact, MoveFact } from '../../shared/facts.ts'
import type { KeptFact } from '../../shared/kept.ts'
import type { Vm } from '../../shared/vm.ts'
import type { NodeServices } from './services.ts'

const PROBLEM_MAX = 500
/** The largest definition in a fact, which has at most 8 KiB in all. */
const DEFINITION_BYTES_MAX = 6_000

export const NO_FACT = {
  state: 'stopped',
  install: 0,
  origin: 0,
  run: 0,
  ended: 0,
  exchanged: '',
  refused: 0,
  changed: false,
  problem: '',
  since: 0
} as const satisfies GuestFact

/** The fields of a fact that tell its problem. */
export const problemFields = (
  text: string,
  code: ProblemCode = 'other'
): Pick<GuestFact, 'problem' | 'problemCode'> => ({
  problem: text.slice(0, PROBLEM_MAX),
  ...(text !== '' && { problemCode: code })
})

export class GuestReport {
  /** The guest's name, for messages. */
  name: string
  readonly #node: Pick<NodeServices, 'log' | 'changed'>
  #fact: GuestFact | null = null
  #move: MoveFact | null = null
  #problem = ''
  #code: ProblemCode = 'other'
  /** The last text in the fact's `problem` that was only a progress message. */
  #progress = ''

  constructor(id: string, node: Pick<NodeServices, 'log' | 'changed'>) {
    this.name = id
    this.#node = node
  }

  /** What `placement` learns; null for nothing. */
  get fact(): GuestFact | null {
    return this.#fact
  }
  /** What the other node of a move learns; null for nothing. */
  get move(): MoveFact | null {
    return this.#move
  }
  get problem(): string {
    return this.#problem
  }
  get code(): ProblemCode {
    return this.#code
  }
  /** The published problem; empty if that is only a progress message. */
  get failure(): string {
    const shown = this.#fact?.problem ?? ''
    return shown === this.#progress ? '' : shown
  }

  /** Publish a fact, with `since` set to the time at which the guest entered its state. */
  publish(fact: GuestFact | null): void {
    const before = this.#fact
    const since = fact !== null && before?.state === fact.state ? before.since : steadyNow()
    this.#fact = fact === null ? null : { ...fact, since }
    if (!isDeepStrictEqual(this.#fact, before)) this.#node.changed()
  }

  publishMove(move: MoveFact | null): void {
    const before = this.#move
    this.#move = move
    if (!isDeepStrictEqual(move, before)) this.#node.changed()
  }

  /** Log and publish a problem. It stays until `clearProblem`. */
  fail(problem: string, code: ProblemCode = 'other'): void {
    if (problem === this.#problem) return
    this.#problem = problem
    this.#code = code
    this.#node.log('warn', `${this.name}: ${problem}`)
    this.#show(problem, code)
  }

  /** Like `fail`. A guest whose state was never found out is reported as `unknown`, because it may well be running. */
  failUnknown(problem: string, takesTime = false, code?: ProblemCode): void {
    if (takesTime) this.#progress = problem
    this.#fact ??= { ...NO_FACT, state: 'unknown', since: steadyNow() }
    this.fail(problem, code)
  }

  /** Tell at once which move was given up, and why: the next round may fail before it says anything. */
  refuse(refused: number): void {
    this.#show(this.#problem, this.#code, { refused })
  }

  clearProblem(): void {
    this.#problem = ''
  }

  /** Withdraw a problem whose cause is gone. This is published at once, because the running step may take long. */
  retract(problem: string): void {
    if (problem === '' || problem !== this.#problem) return
    this.clearProblem()
    this.#show('')
  }

  /** Publish a progress message, which the next fact replaces. */
  show(text: string, code?: ProblemCode): void {
    this.#progress = text.slice(0, PROBLEM_MAX)
    this.#show(text, code)
  }

  #show(text: string, code?: ProblemCode, change: Partial<GuestFact> = {}): void {
    if (this.#fact === null) return
    const { problemCode: _outdated, ...fact } = this.#fact
    this.publish({ ...fact, ...change, ...problemFields(text, code) })
  }
}

/**
 * A definition without its user data, which only the installation needed.
 *
 * @returns null if it is too long for a fact
 */
export function shortDefinition(
  definition: Readonly<Record<string, unknown>>
): Readonly<Record<string, unknown>> | null {
  const short = { ...definition, userData: undefined }
  return Buffer.byteLength(JSON.stringify(short)) > DEFINITION_BYTES_MAX ? null : short
}

/**
 * The fact about a guest whose disks are kept.
 *
 * @param vm - the guest as the log has it
 * @param startedWith - the definition of its last start here
 */
export function guestFactOf(
  kept: KeptFact,
  vm: Vm | null,
  startedWith: Readonly<Record<string, unknown>>,
  { self, unknownGuests }: Pick<NodeServices, 'self' | 'unknownGuests'>
): GuestFact {
  const { id, name, why, install, origin, run } = kept
  const fact = { ...NO_FACT, kept }
  if (vm !== null) {
    const isAsked = nodesOf(vm).includes(self)
    const problem = isAsked ? `its disks on this node are kept, because ${why}; see ${disksLine(name)}` : ''
    return { ...fact, state: 'unknown', problem, refused: isAsked ? (moveOf(vm)?.number ?? 0) : 0 }
  }
  if (run === null) return fact
  const started = shortDefinition(startedWith)
  const unknown = { id, name, definition: started ?? {}, adopt: unknownGuests() === 'adopt' && started !== null }
  return { ...fact, state: 'running', install, origin, run, ...(unknownGuests() === 'ignore' ? {} : { unknown }) }
}
