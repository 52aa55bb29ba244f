/**
 * The program that runs test files one after another, so that the product and its libraries are loaded only once.
 *
 * A file has ended when nothing keeps the process alive, as if it were the program. The process exits after a file
 * that has failed or changed it, and the runner then starts another one.
 */
import { once } from 'node:events'
import { readSync } from 'node:fs'
import { flushCompileCache } from 'node:module'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { cleanUpAfterFile, isUnchanged } from './process-state.ts'
import { rootTest, startFile } from './root-test.ts'
import { FILE_PASSED, JOBS_FD, type Job } from './sharing.ts'

const JOB_BYTES_MAX = 16_384
/** Node never unloads a module, so whatever a file refers to stays in memory. */
const HEAP_BYTES_MAX = 512 * 2 ** 20

/** It blocks, so that nothing can fail between two files. @returns null when the runner has no more */
function nextJob(): Job | null {
  const buffer = Buffer.alloc(JOB_BYTES_MAX)
  const length = readSync(JOBS_FD, buffer)
  return length === 0 ? null : (JSON.parse(buffer.toString('utf8', 0, length)) as Job)
}

async function run(job: Job): Promise<void> {
  // Node emits `beforeExit` again only if its event loop has had work since.
  await nextTurn()
  Object.assign(process.env, job.env)
  const test = startFile(job)
  process.once('exit', () => {
    // As in tap, a file may exit early, and the tests that have not finished then fail.
    if (test.results === undefined) test.endAll()
    if (!test.passing()) process.exitCode ||= 1
  })
  await once(process, 'beforeExit')
  if (test.results === undefined || !test.passing()) process.exit(1)
  cleanUpAfterFile()
}

process.on('SIGALRM', signal => {
  const waitsFor = process.getActiveResourcesInfo().join(', ')
  rootTest().timeout({ signal, message: `timeout, while the process waits for: ${waitsFor}` })
})

for (let job = nextJob(); job !== null; job = nextJob()) {
  await run(job)
  if (process.exitCode || !isUnchanged() || process.memoryUsage().heapUsed > HEAP_BYTES_MAX) break
  // Node would keep the compiled code from other processes until this one exits.
  flushCompileCache()
  process.stdout.write(`\n${FILE_PASSED}\n`)
}
