/**
 * `run.js LINE [ARGUMENT...]`: runs the shell code of an npm script so that a SIGTERM to npm ends all that it started.
 *
 * npm passes the signal only to its shell, which dies and leaves its programs running. This program takes the place of
 * that shell. It signals the processes that Ctrl-C would reach, and waits for the running step to clean up. A process
 * group of their own would be simpler, but would cut the steps off from the terminal.
 *
 * JavaScript without dependencies, because it runs in a fresh clone on Node 20.
 */
// @ts-check
import { spawn } from 'node:child_process'
import { constants } from 'node:os'
import { listProcesses, signalProcess, withDescendants } from './setup/processes.js'

/** A shell runs a trap only when its present command has ended. */
const TRAPS = 'trap "exit 129" HUP; trap "exit 130" INT; trap "exit 143" TERM'

/** A program that has put a child into another process group ends that child itself. */
function terminate() {
  const all = listProcesses()
  const ownGroup = all.find(({ pid }) => pid === process.pid)?.group
  const inGroup = all.filter(({ group }) => group === ownGroup)
  if (shell.pid === undefined) return
  for (const pid of withDescendants([shell.pid], inGroup)) signalProcess(pid, 'SIGTERM')
}

process.on('SIGTERM', terminate)
// The terminal sends these to the whole group, and some programs take a second Ctrl-C as an order to skip the cleanup.
for (const signal of ['SIGINT', 'SIGHUP']) process.on(signal, () => {})

const [line, ...words] = process.argv.slice(2)
const shell = spawn('sh', ['-c', `${TRAPS}; ${line} "$@"`, 'sh', ...words], { stdio: 'inherit' })
shell.on('exit', (code, signal) => process.exit(signal === null ? code : 128 + constants.signals[signal]))
