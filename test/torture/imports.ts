/**
 * The fault `imports`: three voters import 5,000 new users in each cycle, while busy loops compete for the processors.
 * The role `accounts` must keep its lease.
 */
import { spawn } from 'node:child_process'
import { newLedger } from '../rig/clients/writers.ts'
import { Site } from '../rig/index.ts'
import { checkImport, startAccounts } from '../rig/steps/user-imports.ts'
import type { Fault } from './fault.ts'

const USERS = 5_000
const BUSY_LOOPS = 4
const VOTERS = ['a', 'b', 'c']
/** It also ends when the run is killed. */
const BUSY_LOOP = 'while kill -0 $PPID; do :; done'

export const imports: Fault = {
  name: 'imports',
  unavailable: () => false,
  cyclesMax: 5,
  async start(cleanup) {
    const site = new Site({ cleanup })
    await startAccounts(site)
    for (let count = 0; count < BUSY_LOOPS; count++) {
      // Linux may share the processors among sessions, so each loop gets its own, as each agent has.
      const loop = spawn('sh', ['-c', BUSY_LOOP], { stdio: 'ignore', detached: true })
      cleanup.add(() => {
        loop.kill('SIGKILL')
      })
    }
    return {
      ledger: newLedger(),
      async cycle(nth) {
        const startMs = performance.now()
        const errors = await checkImport(site, VOTERS[nth % VOTERS.length] ?? 'a', `user${nth}-`, USERS)
        return { summary: `${USERS} users in ${Math.round(performance.now() - startMs)} ms`, errors }
      },
      stop: () => site.stop()
    }
  }
}
