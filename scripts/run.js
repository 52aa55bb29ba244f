/**
 * `run.js LINE [ARGUMENT...]`: runs the shell code of an npm script so that a SIGTERM to npm ends all that it started.
 *
 * npm passes the signal only to its shell, which dies and leaves its programs running. This program takes the place of
 * that shell. It signals the processes that Ctrl-C would reach, and waits for the running step to clean up. A process
 * group of their own would be simpler, but would cut the steps off from the terminal.
 *
 * JavaScript without dependencies, because it runs in a fresh clone, also on an older Node.
 */
// @ts-check
import { spawn } from 'node:child_process'
import { constants } from 'node:os'
import { setTimeout } from 'node:timers/promises'
import { listProcesses, readWords, signalProcess, withDescendants } from './setup/processes.js'

/** A shell runs a trap only when its present command has ended. */
const TRAPS = 'trap "exit 129" HUP; trap "exit 130" INT; trap "exit 143" TERM'
const POLL_MS = 50
/** The terminal and npm both deliver one Ctrl-C. */
const SAME_KEY_MS = 1_000

/** A program that has put a child into another process group ends that child itself. */
function listOwnGroup() {
  const all = listProcesses()
  const ownGroup = all.find(({ pid }) => pid === process.pid)?.group
  return all.filter(({ group }) => group === ownGroup)
}

function terminate() {
  if (shell.pid === undefined) return
  for (const pid of withDescendants([shell.pid], listOwnGroup())) signalProcess(pid, 'SIGTERM')
}

/**
 * After Ctrl-C, `npm ci` outlives the step that started it, to undo its work. It would otherwise delete the files of
 * the next run. Such orphans are known by a variable that they have inherited.
 */
async function waitForOrphans() {
  const findOrphan = () => listOwnGroup().find(({ pid }) => readWords(pid, 'environ').includes(`RUN_JS=${process.pid}`))
  const orphan = findOrphan()
  if (orphan === undefined) return
  console.error(`Waiting for ${readWords(orphan.pid, 'cmdline')[0]} to stop. Press Ctrl-C again to skip its cleanup.`)
  const beganMs = performance.now()
  while (findOrphan() !== undefined && interruptedMs < beganMs + SAME_KEY_MS) await setTimeout(POLL_MS)
}

let interruptedMs = 0
process.on('SIGTERM', terminate)
// The terminal sends these to the whole group, and some programs take a second Ctrl-C as an order to skip the cleanup.
process.on('SIGHUP', () => {})
process.on('SIGINT', () => {
  interruptedMs = performance.now()
})

const [line, ...words] = process.argv.slice(2)
const env = { ...process.env, RUN_JS: String(process.pid) }
const shell = spawn('sh', ['-c', `${TRAPS}; ${line} "$@"`, 'sh', ...words], { env, stdio: 'inherit' })
shell.on('exit', async (code, signal) => {
  if (code === 130) await waitForOrphans()
  process.exit(signal === null ? code : 128 + constants.signals[signal])
})
