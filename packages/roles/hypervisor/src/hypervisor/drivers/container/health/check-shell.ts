/**
 * A shell that stays in a healthy container, and starts its health checks. Entering a container with runc takes some
 * twenty times the CPU time of a small check, so runc starts only this shell. Each check inherits from it the
 * namespaces, control groups, user, capabilities and filter of system calls.
 *
 * The container controls that shell. So the shell gets nothing but two pipes, and may say nothing but exit codes.
 */
import { spawn } from 'node:child_process'
import { closeSync, constants, openSync, readFileSync, rmSync } from 'node:fs'
import { Socket } from 'node:net'
import { getPriority } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { commandLineOf, findProgram, run, sendSignal, statOf } from '@hivemind/system'
import type { GuestPlace } from '../../../own-driver.ts'
import { childrenOf, processOf } from '../exec/exec.ts'
import { bundleOf, containerIdOf } from '../paths.ts'
import { runcOptions } from '../runtime.ts'

type Place = Pick<GuestPlace, 'directory'>

/**
 * The shell reads checks from its input, because `pgrep -f` would find them in its arguments. It ends with that input.
 */
const SHELL = ['/bin/sh', '-c', 'exec /bin/sh -s hivemind <&3 >&4 3<&- 4>&-']

/** The container cannot end until something reaps the shell. conmon does that with far less memory than runc. */
const CONMON = 'exec conmon "$@" --exec-process-spec=/dev/fd/5 5<<END\n$RUNC_PROCESS\nEND\n'

/** The last round kills all that is left, such as a script that keeps starting programs. */
const KILL = { rounds: 10, pauseMs: 200, depthMax: 10 } as const

const pidFileOf = (place: Place): string => join(bundleOf(place), 'check-shell.pid')
const pidOption = (place: Place): string => `--container-pidfile=${pidFileOf(place)}`
const quote = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`

export class CheckShell {
  readonly #place: Place
  readonly #input: Socket
  readonly #output: Socket
  /** Null while no check runs. */
  #answer: ((code: number | null) => void) | null = null

  private constructor(place: Place, input: number, output: number) {
    this.#place = place
    this.#input = new Socket({ fd: input, readable: false }).unref()
    this.#output = new Socket({ fd: output, writable: false }).unref().on('data', chunk => this.#receive(String(chunk)))
    for (const end of [this.#input, this.#output]) end.on('error', () => {}).on('close', () => this.close())
  }

  /** This uses named pipes. Node's usual sockets would show the container the network namespace of the node. */
  static async start(place: Place): Promise<CheckShell> {
    const env = { PATH: process.env['PATH'], RUNC_PROCESS: processOf(place, { command: SHELL }) }
    const paths = [join(bundleOf(place), 'check-shell.in'), join(bundleOf(place), 'check-shell.out')] as const
    for (const path of paths) rmSync(path, { force: true })
    await run('mkfifo', ['--mode=600', ...paths])
    const input = openPipe(paths[0])
    const output = openPipe(paths[1])
    const id = containerIdOf(place)
    const options = [
      '--api-version=1',
      '--exec',
      `--cid=${id}`,
      `--cuuid=${id}`,
      pidOption(place),
      '--log-path=none:',
      `--runtime=${findProgram('runc')}`,
      '--runtime-opt=--preserve-fds=2',
      ...runcOptions(place).map(option => `--runtime-arg=${option}`)
    ]
    const shell = new CheckShell(place, input.writing, output.reading)
    try {
      // Roles run at a low priority, which `nice` undoes for the shell.
      spawn('nice', ['-n', String(-getPriority()), 'sh', '-c', CONMON, 'sh', ...options], {
        env,
        cwd: bundleOf(place),
        detached: true,
        stdio: ['ignore', 'ignore', 'ignore', input.reading, output.writing]
      }).on('error', () => shell.close())
    } finally {
      for (const end of [input.reading, output.writing]) closeSync(end)
    }
    return shell
  }

  /** Run one check at a time. @returns its exit code; null if the shell has ended, or the image has no shell */
  async run(command: readonly string[]): Promise<number | null> {
    // A shell that answers without reading would let its input pile up here.
    if (this.#input.destroyed || this.#input.writableLength > 0) return null
    return await new Promise(resolve => {
      this.#answer = resolve
      this.#input.write(`(exec ${command.map(quote).join(' ')}) </dev/null >/dev/null 2>&1; echo $?\n`)
    })
  }

  /** Kill the running check. The shell reaps it, finds its pipes closed, and ends. */
  kill(): void {
    void killCheck(this.#place).catch(() => {}) // The shell has not begun.
    this.close()
  }

  close(): void {
    for (const end of [this.#input, this.#output]) end.destroy()
    this.#answer?.(null)
  }

  #receive(text: string): void {
    if (this.#answer === null || !/^\d{1,3}\n$/.test(text)) return this.kill()
    this.#answer(Number(text))
    this.#answer = null
  }
}

/**
 * Kills children before their parents, so that each is reaped by its own. An orphan would go to the first process of
 * the container, and PostgreSQL drops all connections when any child dies of a signal.
 */
async function killCheck(place: Place): Promise<void> {
  const shell = Number(readFileSync(pidFileOf(place), 'utf8'))
  // Another process may get the shell's pid.
  const isThere = (): boolean => commandLineOf(statOf(shell)?.parent ?? 0).includes(pidOption(place))
  for (let round = 1; round <= KILL.rounds && isThere(); round++) {
    const generations: Array<readonly number[]> = []
    for (let next = childrenOf([shell]); next.length > 0 && generations.length < KILL.depthMax; next = childrenOf(next))
      generations.push(next)
    for (const pid of generations.slice(round < KILL.rounds ? -1 : 0).flat()) sendSignal(pid, 'SIGKILL')
    await delay(KILL.pauseMs, undefined, { ref: false })
  }
}

/** Opens both ends of a named pipe, and removes its name. */
function openPipe(path: string): { readonly reading: number; readonly writing: number } {
  const both = openSync(path, constants.O_RDWR) // Without it, opening either end would wait for the other one.
  try {
    return { reading: openSync(path, constants.O_RDONLY), writing: openSync(path, constants.O_WRONLY) }
  } finally {
    closeSync(both)
    rmSync(path)
  }
}
