/** Runs another program in a container, with the user, variables, rights and limits of its first one. */
import { type ChildProcess, type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { constants, getPriority } from 'node:os'
import { join } from 'node:path'
import { run, sendSignal } from '@hivemind/system'
import type { GuestPlace, Program, ProgramRequest, TerminalSize } from '../../driver.ts'
import { bundleOf, containerIdOf } from '../paths.ts'
import { runcOptions } from '../runtime.ts'
import { configText, TERM } from '../runtime-config.ts'
import { childrenOf, OutputEnd } from './output-end.ts'

/** Time between SIGHUP and SIGKILL. */
const HANG_UP_MS = 2_000

/**
 * runc reads the process from a file. This one is a pipe, so it also works on a full disk. The shell does not look into
 * the values of variables.
 */
const RUNC = 'exec runc --root "$RUNC_ROOT" --log /dev/null exec --process /dev/fd/3 "$RUNC_ID" 3<<END\n$RUNC_PROCESS\nEND\n'

/** How runc says that it cannot run a program, and the exit code that Docker has for that. */
const NOT_RUN = { text: 'exec failed: ', runcCode: 255, dockerCode: 126 } as const

type Place = Pick<GuestPlace, 'directory'> & Partial<Pick<GuestPlace, 'vm'>>

export function execute (place: Place, request: ProgramRequest): Program {
  const { terminal } = request
  // `script` gives runc a terminal, whose size runc passes on.
  const words = terminal === undefined ? ['sh', '-c', RUNC] : [
    'script', '--quiet', '--return', '--command', `stty -echo ${sizeWords(terminal).join(' ')}; ${RUNC}`, '/dev/null'
  ]
  const [, root] = runcOptions(place)
  const env = {
    PATH: process.env['PATH'], SHELL: '/bin/sh', RUNC_ROOT: root, RUNC_ID: containerIdOf(place),
    RUNC_PROCESS: processOf(place, request)
  }
  // Roles run at a low priority, and what they start would do the same.
  const child = spawn('nice', ['-n', String(-getPriority()), ...words], { env, detached: true })
  child.on('error', () => {}) // It was not started, and closes with a negative code.
  const { stdin } = child
  const { stdout, stderr } = terminal === undefined ? outputsOf(child) : child
  stdin.on('error', () => {}) // It has ended, or reads no more.
  const exit = new Promise<number>(resolve => child.once('close', (code, signal) =>
    resolve(signal !== null ? 128 + constants.signals[signal] : (code ?? 0) & 0xFF)))
  const findRunc = (): readonly number[] => {
    const own = isRunning(child) ? [child.pid ?? 0] : []
    return terminal === undefined ? own : childrenOf(own)
  }
  return {
    stdin, stdout, stderr,
    exit: place.vm?.replica?.runtime === undefined || terminal !== undefined ? exit : dockerCodeOf(child, exit),
    async resize (size) {
      for (const pid of terminal === undefined ? [] : findRunc())
        await run('stty', ['--file', `/proc/${pid}/fd/0`, ...sizeWords(size)]).catch(() => {}) // It has ended.
    },
    kill: () => hangUp(child, findRunc)
  }
}

async function dockerCodeOf ({ stderr }: ChildProcessWithoutNullStreams, exit: Promise<number>): Promise<number> {
  let isRefused = false
  stderr.once('data', (first: Buffer) => { isRefused = first.includes(NOT_RUN.text) })
  const code = await exit
  return isRefused && code === NOT_RUN.runcCode ? NOT_RUN.dockerCode : code
}

/** A terminal needs none of this: runc closes it when the program ends. */
function outputsOf (child: ChildProcessWithoutNullStreams): Pick<Program, 'stdout' | 'stderr'> {
  const end = new OutputEnd()
  if (child.pid !== undefined) child.once('exit', end.watch(child.pid))
  return { stdout: end.cut(child.stdout), stderr: end.cut(child.stderr) }
}

const sizeWords = ({ rows, columns }: TerminalSize): string[] => ['rows', String(rows), 'columns', String(columns)]
const isRunning = ({ pid, exitCode, signalCode }: ChildProcess): boolean =>
  pid !== undefined && exitCode === null && signalCode === null

/** The program leads a process group, and would go on without runc. */
function hangUp (child: ChildProcess, findRunc: () => readonly number[]): void {
  for (const pid of childrenOf(findRunc())) sendSignal(-pid, 'SIGHUP')
  setTimeout(() => {
    const runc = findRunc()
    for (const pid of childrenOf(runc)) sendSignal(-pid, 'SIGKILL')
    for (const pid of runc) sendSignal(pid, 'SIGKILL')
    child.kill('SIGKILL')
    for (const stream of child.stdio) stream?.destroy()
  }, HANG_UP_MS).unref()
}

/** What runc is told about the program. */
export function processOf (place: Place, { command, user, terminal }: ProgramRequest): string {
  const { process: first } = JSON.parse(readFileSync(join(bundleOf(place), 'config.json'), 'utf8')) as {
    readonly process: {
      readonly env: readonly string[]
      readonly capabilities: { readonly bounding: readonly string[] }
    }
  }
  const effective = user?.uid === 0 ? first.capabilities.bounding : []
  const lacksTerm = terminal !== undefined && !first.env.some(line => line.startsWith('TERM='))
  return configText({
    ...first, ...command && { args: command }, env: lacksTerm ? [...first.env, TERM] : first.env,
    terminal: terminal !== undefined, consoleSize: terminal && { height: terminal.rows, width: terminal.columns },
    ...user !== undefined && { user, capabilities: { ...first.capabilities, permitted: effective, effective } }
  })
}
