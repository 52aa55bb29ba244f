/** What new machines tell about their first boot, before they have an agent. The role `fleet` shows it. */
import { createHash } from 'node:crypto'
import { BOOT_REPORT_LENGTH, type BootReport } from '@hivemind/contracts'

/** As many facts as a topic can have. */
const REPORTS_MAX = 256

export class BootReports {
  #keys: ReadonlyMap<string, string> = new Map()
  /** The reports by machine, with the latest one last. */
  readonly #reports = new Map<string, BootReport>()
  #hasChanged = false

  /** @param keys - the SHA-256 of the key of each machine that boots, by its name */
  expect(keys: Readonly<Record<string, string>>): void {
    this.#keys = new Map(Object.entries(keys))
    for (const machine of this.#reports.keys()) if (!this.#keys.has(machine)) this.#forget(machine)
  }

  /** Hashes are compared, so the time that this takes tells nothing about the key. */
  admits(machine: string, key: string): boolean {
    return this.#keys.get(machine) === createHash('sha256').update(key).digest('hex')
  }

  /** The text is output of programs, and is shown on terminals: only printable ASCII is kept. */
  add(machine: string, text: string): void {
    this.#forget(machine)
    const line = text
      .replaceAll(/[^!-~]+/g, ' ')
      .trim()
      .slice(0, BOOT_REPORT_LENGTH)
    this.#reports.set(machine, { text: line, at: Date.now() })
    for (const oldest of this.#reports.keys()) if (this.#reports.size > REPORTS_MAX) this.#forget(oldest)
  }

  /** All reports if one has changed since the last call, otherwise null. */
  takeChanged(): Readonly<Record<string, BootReport>> | null {
    const changed = this.#hasChanged ? Object.fromEntries(this.#reports) : null
    this.#hasChanged = false
    return changed
  }

  #forget(machine: string): void {
    this.#reports.delete(machine)
    this.#hasChanged = true
  }
}
