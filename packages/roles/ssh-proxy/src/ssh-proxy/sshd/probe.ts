/**
 * The evidence that a proxy can take logins: its listener answers, and sshd accepts its files. A connection to the port
 * would show both, but it would count against the limits, and be logged as a failed login.
 */
import { rmSync, statfsSync, statSync } from 'node:fs'
import { resolve } from 'node:path'
import { firstAnswer, replaceIfSpace, run } from '@hivemind/system'
import { SSHD } from '../config-check.ts'
import { FILES, makeRuntimeDirectory, readState } from '../sessions.ts'

/** Starting sshd costs far more than asking the listener, so a success counts for this long. */
const SSHD_EVERY_MS = 60_000
const SSHD_TIMEOUT_MS = 10_000
/** No session has the process ID 0, so a listener answers this with `no`, and logs nothing. */
const QUESTION = 'connect 0\n'

/** With less free space, only a write tells whether this account may use the blocks that are reserved for root. */
const AMPLE_BYTES = 1024 * 1024
const TEST_FILE = 'space-test'

/** Each login needs a new file, in which its traffic is counted, and a new copy of the listener's state. */
export function hasSpaceForLogins(): boolean {
  const { bavail, bsize, ffree } = statfsSync('.')
  const stateBytes = statSync(FILES.state, { throwIfNoEntry: false })?.size ?? 0
  if (bavail * bsize >= AMPLE_BYTES + stateBytes && ffree > 0) return true
  const isWritten = replaceIfSpace(TEST_FILE, Buffer.alloc(2 * bsize + stateBytes))
  rmSync(TEST_FILE, { force: true })
  return isWritten
}

export class ProxyProbe {
  #testedMs = -Infinity

  /** @returns why nobody can log in; empty if the probe has passed */
  async run(): Promise<string> {
    try {
      await firstAnswer({ path: FILES.socket }, QUESTION)
    } catch (error) {
      return `its listener (pid ${readState()?.pid}) does not answer: ${(error as Error).message}`
    }
    if (performance.now() - this.#testedMs < SSHD_EVERY_MS) return ''
    try {
      makeRuntimeDirectory()
      await run(SSHD, ['-t', '-f', resolve(FILES.sshdConfig)], { timeoutMs: SSHD_TIMEOUT_MS })
      this.#testedMs = performance.now()
      return ''
    } catch (error) {
      return `sshd cannot start: ${(error as Error).message}`
    }
  }
}
