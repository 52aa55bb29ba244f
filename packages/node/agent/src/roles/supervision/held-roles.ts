/**
 * Records on disk which roles with a lease this node works for. The next agent continues under the same fence without
 * waiting for itself, and ends processes that outlived the last agent.
 *
 * The files are not flushed: after a power failure no process runs that they could describe.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Publication } from '@hivemind/feed'
import { identityOf, isAlive, type ProcessIdentity, sendSignal } from '@hivemind/system'
import { RecordDirectory } from '../../storage/record-directory.ts'

/** How long the end of a role stays published. No successor waits for a lease that long. */
const RELEASED_MS = 30_000

interface HeldRole {
  readonly fence: number
  readonly process: ProcessIdentity | null
}

/** Prefix of the facts that tell under which fence a role has ended on this node. */
const RELEASED = 'released/'

export class HeldRoles {
  readonly #files: RecordDirectory
  readonly #publish: (facts: readonly Publication[]) => void
  readonly #held = new Map<string, HeldRole>()

  /** @param publish - publishes facts of this node */
  constructor(directory: string, publish: (facts: readonly Publication[]) => void) {
    this.#files = new RecordDirectory(directory)
    this.#publish = publish
    for (const name of this.#files.names()) {
      const held = readHeld(join(directory, name))
      if (held === null) continue
      this.#held.set(name, held)
      if (held.process === null || !isAlive(held.process)) continue
      for (const target of [-held.process.pid, held.process.pid]) sendSignal(target, 'SIGKILL')
    }
  }

  /** The fence under which the role worked last; 0 for none. */
  fenceOf(role: string): number {
    return this.#held.get(role)?.fence ?? 0
  }

  /** The role begins to work. */
  record(role: string, fence: number, pid: number): void {
    const known = this.#held.get(role)
    if (pid === 0 || (known?.fence === fence && known.process?.pid === pid)) return
    const held = { fence, process: identityOf(pid) }
    this.#files.write(role, held)
    this.#held.set(role, held)
  }

  /**
   * Publish the end of each recorded role for which `isHeld` is false, so that its next holder need not wait for the
   * lease to expire.
   */
  publishEnded(isHeld: (role: string, fence: number) => boolean): void {
    const ended = this.#takeEnded(isHeld)
    if (ended.length === 0) return
    this.#publish(ended.map(([role, fence]) => ({ key: RELEASED + role, value: Buffer.from(String(fence)) })))
    const forgotten = ended.map(([role]) => ({ key: RELEASED + role, value: null }))
    setTimeout(() => this.#publish(forgotten), RELEASED_MS).unref()
  }

  #takeEnded(isHeld: (role: string, fence: number) => boolean): ReadonlyArray<readonly [string, number]> {
    const ended = [...this.#held].filter(([role, { fence }]) => !isHeld(role, fence))
    for (const [role] of ended) {
      this.#held.delete(role)
      this.#files.remove(role)
    }
    return ended.map(([role, { fence }]) => [role, fence])
  }
}

function readHeld(path: string): HeldRole | null {
  try {
    const { fence, process } = JSON.parse(readFileSync(path, 'utf8')) as HeldRole
    const isProcess = process === null || (Number.isInteger(process.pid) && process.pid > 1)
    return Number.isSafeInteger(fence) && isProcess ? { fence, process } : null
  } catch {
    return null
  }
}

/** The fence under which a role has ended on the node with these facts; 0 for none. */
export function releasedFence(facts: ReadonlyMap<string, Uint8Array> | null, role: string): number {
  const value = facts?.get(RELEASED + role)
  return value === undefined ? 0 : Number(Buffer.from(value).toString())
}
