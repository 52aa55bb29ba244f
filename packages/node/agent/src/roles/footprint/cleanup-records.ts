/**
 * Records which roles have worked on this node and must clean up. If a role is lost while its process or the agent does
 * not run, its code is started once more for that.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { backoffMs, type Index } from '@hivemind/base'
import type { Role } from '@hivemind/control'
import { RecordDirectory } from '../../storage/record-directory.ts'

export interface WorkedRole {
  readonly role: Role
  readonly fence: Index
}

/** The first and the longest pause after a failed cleanup. They are shorter while a departure waits for it. */
const RETRY_MS = { usual: [10_000, 600_000], leaving: [2_000, 30_000] } as const

interface Failure {
  readonly count: number
  readonly retryMs: number
  readonly problem: string
}

interface Save {
  readonly text: string
  isDone: boolean
  onDone: () => void
}

const directoryOf = (dataDirectory: string): string => join(dataDirectory, 'roles', '.worked')

/** Whether a role must possibly clean up. */
export function hasRecords(dataDirectory: string): boolean {
  try {
    return readdirSync(directoryOf(dataDirectory)).length > 0
  } catch {
    return false
  }
}

export class CleanupRecords {
  readonly #files: RecordDirectory
  readonly #worked = new Map<string, WorkedRole>()
  readonly #saves = new Map<string, Save>()
  readonly #failures = new Map<string, Failure>()
  #resetAtMs = -Infinity

  constructor(dataDirectory: string) {
    const directory = directoryOf(dataDirectory)
    this.#files = new RecordDirectory(directory)
    for (const name of this.#files.names()) {
      const worked = readWorked(join(directory, name))
      if (worked?.role.id === name) this.#worked.set(name, worked) // Skips temporary files.
    }
  }

  get(role: string): WorkedRole | null {
    return this.#worked.get(role) ?? null
  }

  get all(): readonly WorkedRole[] {
    return [...this.#worked.values()]
  }

  /** Roles for which it is time to clean up, if this node does not hold them. */
  due(): readonly string[] {
    const now = performance.now()
    return [...this.#worked.keys()].filter(name => (this.#failures.get(name)?.retryMs ?? 0) <= now)
  }

  /** Why a role could not clean up the last time; empty if nothing has failed. */
  problemOf(role: string): string {
    return this.#failures.get(role)?.problem ?? ''
  }

  get failed(): readonly string[] {
    return [...this.#failures.keys()]
  }

  /**
   * The role wants to begin its work. A flush can take seconds, so the role waits for it instead of the agent.
   *
   * @returns whether the record is on the disk; if not, `onDone` is called when it is
   */
  record(worked: WorkedRole, onDone: () => void): boolean {
    const { id } = worked.role
    const text = JSON.stringify(worked)
    this.#worked.set(id, worked)
    this.#failures.delete(id)
    const begun = this.#saves.get(id)
    if (begun?.text === text) {
      begun.onDone = onDone
      return begun.isDone
    }
    const save = { text, isDone: false, onDone }
    this.#saves.set(id, save)
    void this.#files.writeDurably(id, worked).then(() => {
      save.isDone = true
      save.onDone()
    })
    return false
  }

  /** The role has cleaned up. */
  forget(role: string): void {
    this.#worked.delete(role)
    this.#saves.delete(role)
    this.#failures.delete(role)
    this.#files.remove(role)
  }

  /** Make all cleanups due. One that has begun already may have missed a repair, so its failure will not count. */
  reset(): void {
    this.#failures.clear()
    this.#resetAtMs = performance.now()
  }

  /** The role could not clean up. */
  fail(
    role: string,
    problem: string,
    { beganMs, isLeaving }: { readonly beganMs: number; readonly isLeaving: boolean }
  ): void {
    if (beganMs < this.#resetAtMs) return
    const count = (this.#failures.get(role)?.count ?? 0) + 1
    const [firstMs, longestMs] = isLeaving ? RETRY_MS.leaving : RETRY_MS.usual
    const retryMs = performance.now() + backoffMs(count, firstMs, longestMs)
    this.#failures.set(role, { count, retryMs, problem })
  }
}

function readWorked(path: string): WorkedRole | null {
  try {
    const { role, fence } = JSON.parse(readFileSync(path, 'utf8')) as WorkedRole
    return typeof role.id === 'string' && Number.isSafeInteger(fence) ? { role, fence } : null
  } catch {
    return null
  }
}
