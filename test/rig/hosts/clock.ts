/**
 * A system clock for some programs, which can be set while they run. Their monotonic clocks stay right.
 *
 * Needs libfaketime. Writes one file.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'

const findLibrary = (): string =>
  spawnSync('dpkg', ['-L', 'libfaketime'], { encoding: 'utf8' })
    .stdout?.split('\n')
    .find(path => path.endsWith('libfaketimeMT.so.1') && existsSync(path)) ?? ''

/** @returns why clocks cannot be set on this machine; false if they can */
export const clocksUnavailable = (): string | false =>
  findLibrary() === '' && 'needs libfaketime: apt-get install faketime'

export class Clock {
  /** Prefix of the commands that go by this clock. */
  readonly prefix: readonly string[]
  readonly #file: string

  constructor(file: string, offset: string) {
    this.#file = file
    this.set(offset)
    this.prefix = [
      'env',
      `LD_PRELOAD=${findLibrary()}`,
      `FAKETIME_TIMESTAMP_FILE=${file}`,
      'FAKETIME_CACHE_DURATION=1',
      'FAKETIME_DONT_FAKE_MONOTONIC=1'
    ]
  }

  /** Programs follow within a second. @param offset - such as `+1h` */
  set(offset: string): void {
    writeFileSync(this.#file, `${offset}\n`)
  }
}
