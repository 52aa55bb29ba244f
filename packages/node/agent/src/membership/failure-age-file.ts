/**
 * Saves for how long members have been unreachable, so that the count goes on after a restart of this agent
 * (kernel/membership/failure-age.ts). A crash loses the time since the last save.
 *
 * Only the time in which the leader's agent was running counts, so a wrong clock removes no node.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { nodeId, index as toIndex } from '@hivemind/base'
import type { FailureAge } from '@hivemind/kernel'
import { replaceFile } from '@hivemind/system'

const FILE = 'failures.json'
const SAVE_MS = 600_000

/** @returns nothing when there is no readable file: the count begins again */
export function readFailureAges(directory: string): readonly FailureAge[] {
  try {
    const ages = JSON.parse(readFileSync(join(directory, FILE), 'utf8')) as readonly FailureAge[]
    return ages.map(({ member, failed, ticks }) => ({
      member: nodeId(String(member)),
      failed: toIndex(whole(failed)),
      ticks: whole(ticks)
    }))
  } catch {
    return []
  }
}

function whole(value: unknown): number {
  if (Number.isSafeInteger(value) && (value as number) >= 0) return value as number
  throw new Error(`expected a whole number, found ${String(value)}`)
}

export class FailureAgeFile {
  readonly #path: string
  readonly #ages: () => readonly FailureAge[]
  #saved = '[]'
  #timer: NodeJS.Timeout | null = null

  constructor(directory: string, ages: () => readonly FailureAge[]) {
    this.#path = join(directory, FILE)
    this.#ages = ages
  }

  start(): void {
    this.#timer = setInterval(() => void this.save(), SAVE_MS).unref()
  }

  async stop(): Promise<void> {
    if (this.#timer === null) return
    clearInterval(this.#timer)
    await this.save()
  }

  /** A count that is lost only postpones a removal, so a disk that does not accept it is no error. */
  async save(): Promise<void> {
    const text = JSON.stringify(this.#ages())
    if (text === this.#saved) return
    this.#saved = text
    await replaceFile(this.#path, text).catch(() => {}) // The previous file remains.
  }
}
