/**
 * Agents with a system clock of their own, which can be set while they run. Their monotonic clocks stay right.
 *
 * Needs libfaketime. Writes one file for each agent.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const findLibrary = (): string =>
  spawnSync('dpkg', ['-L', 'libfaketime'], { encoding: 'utf8' })
    .stdout?.split('\n')
    .find(path => path.endsWith('libfaketimeMT.so.1') && existsSync(path)) ?? ''

/** @returns why clocks cannot be set on this machine; false if they can */
export const clocksUnavailable = (): string | false =>
  findLibrary() === '' && 'needs libfaketime: apt-get install faketime'

export class SystemClocks {
  readonly #directory: string
  readonly #library = findLibrary()

  constructor(directory: string) {
    this.#directory = directory
  }

  /** Prefix of the command that starts an agent; its clock is right at first, or off by `offset`. */
  prefix(name: string, offset = '+0'): readonly string[] {
    this.set(name, offset)
    return [
      'env',
      `LD_PRELOAD=${this.#library}`,
      `FAKETIME_TIMESTAMP_FILE=${this.#file(name)}`,
      'FAKETIME_CACHE_DURATION=1',
      'FAKETIME_DONT_FAKE_MONOTONIC=1'
    ]
  }

  /** Change the clock of an agent, such as `+1h`. It follows within a second. */
  set(name: string, offset: string): void {
    writeFileSync(this.#file(name), `${offset}\n`)
  }

  #file(name: string): string {
    return join(this.#directory, `${name}.clock`)
  }
}
