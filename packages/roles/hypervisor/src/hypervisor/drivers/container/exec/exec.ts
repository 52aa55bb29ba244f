/**
 * Runs another program in a container, with the user, variables, rights and limits of the main program.
 *
 * `runc exec` copies from two pipes until no process has them open, and only then reports the exit code. A background
 * process may keep them open for ever. So `OutputEnd` writes a mark into the pipes, behind all that the program has
 * printed, and stops reading there. The next write of runc then fails, and runc ends.
 */
import { type ChildProcess, type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { closeSync, constants, fstatSync, lstatSync, openSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { getPriority, constants as osConstants } from 'node:os'
import { join } from 'node:path'
import { type Readable, Transform } from 'node:stream'
import { processIds, run, sendSignal, statOf } from '@hivemind/system'
import type { Program, ProgramRequest, TerminalSize } from '../../../driver.ts'
import type { GuestPlace } from '../../../own-driver.ts'
import { bundleOf, containerIdOf } from '../paths.ts'
import { expectStarted, runcOptions } from '../runtime.ts'
import { configText, TERM } from '../spec/runtime-config.ts'
import type { Ids } from '../spec/users.ts'

/** Time between SIGHUP and SIGKILL. */
const HANG_UP_MS = 2_000

/**
 * runc reads the description of the process from a file. The here-document makes that a pipe, which also works on a
 * full disk. The shell does not interpret the values of the variables.
 */
const RUNC =
  'exec runc --root "$RUNC_ROOT" --log /dev/null exec --process /dev/fd/3 "$RUNC_ID" 3<<END\n$RUNC_PROCESS\nEND\n'

/** How runc says that it cannot run a program, and the exit code that Docker has for that. */
const NOT_RUN = { text: 'exec failed: ', runcCode: 255, dockerCode: 126 } as const

type Place = Pick<GuestPlace, 'directory'> & Partial<Pick<GuestPlace, 'vm'>>

export function execute(place: Place, request: ProgramRequest): Program {
  const { terminal } = request
  // `script` gives runc a terminal, whose size runc passes on.
  const words =
    terminal === undefined
      ? ['sh', '-c', RUNC]
      : [
          'script',
          '--quiet',
          '--return',
          '--command',
          `stty -echo ${sizeWords(terminal).join(' ')}; ${RUNC}`,
          '/dev/null'
        ]
  const [, root] = runcOptions(place)
  const env = {
    PATH: process.env['PATH'],
    SHELL: '/bin/sh',
    RUNC_ROOT: root,
    RUNC_ID: containerIdOf(place),
    RUNC_PROCESS: processOf(place, request)
  }
  // Roles run at a low priority, which `nice` undoes for the program.
  const child = spawn('nice', ['-n', String(-getPriority()), ...words], { env, detached: true })
  child.on('error', () => {}) // A child that could not start closes with a negative code.
  const { stdin } = child
  const { stdout, stderr } = terminal === undefined ? outputsOf(child) : child
  stdin.on('error', () => {}) // The program has ended, or has closed its input.
  const exit = new Promise<number>(resolve =>
    child.once('close', (code, signal) =>
      resolve(signal !== null ? 128 + osConstants.signals[signal] : (code ?? 0) & 0xff)
    )
  )
  const findRunc = (): readonly number[] => {
    const own = isRunning(child) ? [child.pid ?? 0] : []
    return terminal === undefined ? own : childrenOf(own)
  }
  return {
    stdin,
    stdout,
    stderr,
    exit: place.vm?.replica?.runtime === undefined || terminal !== undefined ? exit : dockerCodeOf(child, exit),
    async resize(size) {
      for (const pid of terminal === undefined ? [] : findRunc())
        await run('stty', ['--file', `/proc/${pid}/fd/0`, ...sizeWords(size)]).catch(() => {}) // runc has ended.
    },
    kill: () => hangUp(child, findRunc)
  }
}

async function dockerCodeOf({ stderr }: ChildProcessWithoutNullStreams, exit: Promise<number>): Promise<number> {
  let isRefused = false
  stderr.once('data', (first: Buffer) => {
    isRefused = first.includes(NOT_RUN.text)
  })
  const code = await exit
  return isRefused && code === NOT_RUN.runcCode ? NOT_RUN.dockerCode : code
}

/** Outputs that end with the program. A terminal does not need this, because runc closes it then. */
function outputsOf(child: ChildProcessWithoutNullStreams): Pick<Program, 'stdout' | 'stderr'> {
  const end = new OutputEnd()
  if (child.pid !== undefined) child.once('exit', end.watch(child.pid))
  return { stdout: end.cut(child.stdout), stderr: end.cut(child.stderr) }
}

const sizeWords = ({ rows, columns }: TerminalSize): string[] => ['rows', String(rows), 'columns', String(columns)]
const isRunning = ({ pid, exitCode, signalCode }: ChildProcess): boolean =>
  pid !== undefined && exitCode === null && signalCode === null

/** Signal the program's whole process group, which would keep running if only runc were killed. */
function hangUp(child: ChildProcess, findRunc: () => readonly number[]): void {
  for (const pid of childrenOf(findRunc())) sendSignal(-pid, 'SIGHUP')
  setTimeout(() => {
    const runc = findRunc()
    for (const pid of childrenOf(runc)) sendSignal(-pid, 'SIGKILL')
    for (const pid of runc) sendSignal(pid, 'SIGKILL')
    child.kill('SIGKILL')
    for (const stream of child.stdio) stream?.destroy()
  }, HANG_UP_MS).unref()
}

interface MainProgram {
  readonly args: readonly string[]
  readonly cwd: string
  readonly user: Ids
  readonly env: readonly string[]
  readonly capabilities: { readonly bounding: readonly string[] }
}

export function readMainProgram(place: Place): MainProgram {
  const config = JSON.parse(readFileSync(join(bundleOf(place), 'config.json'), 'utf8')) as {
    readonly process: MainProgram
    readonly clientProcess?: MainProgram
  }
  return config.clientProcess ?? config.process
}

/** What runc is told about the program. @throws unless the container has started */
export function processOf(place: Place, { command, user, terminal, env: more = [] }: ProgramRequest): string {
  expectStarted(place)
  const first = readMainProgram(place)
  const effective = user?.uid === 0 ? first.capabilities.bounding : []
  const env = [...new Map([...first.env, ...more].map(line => [line.split('=', 1)[0], line])).values()]
  const lacksTerm = terminal !== undefined && !env.some(line => line.startsWith('TERM='))
  return configText({
    ...first,
    ...(command && { args: command }),
    env: lacksTerm ? [...env, TERM] : env,
    terminal: terminal !== undefined,
    consoleSize: terminal && { height: terminal.rows, width: terminal.columns },
    ...(user !== undefined && { user, capabilities: { ...first.capabilities, permitted: effective, effective } })
  })
}

const POLL_MS = 250
/** A separate process writes the mark, because the pipe may be full. It ends when runc closes the pipe. */
const MARKER = 'while printf %s "$0"; do sleep 0.05; done'
/** The number of file descriptors that runc inherits from us. */
const GIVEN_FILES = 4

export const childrenOf = (parents: readonly number[]): readonly number[] =>
  parents.length === 0 ? [] : processIds().filter(pid => parents.includes(statOf(pid)?.parent ?? -1))

class OutputEnd {
  readonly #mark = randomUUID()
  #isMarked = false

  /** @returns what comes before the mark */
  cut(source: Readable): Readable {
    let held: Buffer | null = Buffer.alloc(0)
    const output = new Transform({
      transform: (chunk: Buffer, _, done) => {
        if (!this.#isMarked || held === null) return done(null, held === null ? undefined : chunk)
        const bytes = Buffer.concat([held, chunk])
        const markAt = bytes.indexOf(this.#mark)
        const end = markAt < 0 ? Math.max(0, bytes.length - this.#mark.length) : markAt // The mark may span two chunks.
        held = markAt < 0 ? bytes.subarray(end) : null
        if (markAt >= 0) source.destroy()
        done(null, bytes.subarray(0, end))
      },
      flush: done => done(null, held ?? undefined)
    })
    source.on('error', () => {}).on('close', () => output.end())
    return source.pipe(output, { end: false }).on('close', () => source.destroy())
  }

  /**
   * Write the mark once the program has ended.
   *
   * @returns a function that stops the watch; call it when runc has ended
   */
  watch(runc: number): () => void {
    let [children, before]: [readonly number[], string] = [[], '']
    const timer = setInterval(() => {
      if (children.some(pid => statOf(pid)?.parent === runc)) return
      // List the pipes before the children: once runc has only their reading ends, it has started the program.
      const pipes = outputPipes(runc)
      children = childrenOf([runc])
      const found = children.length > 0 ? '' : [...pipes.keys()].join()
      // Two rounds must agree, because runc's files may change while they are listed.
      if (found !== '' && found === before) {
        clearInterval(timer)
        this.#isMarked = true
        for (const [inode, path] of pipes) this.#write(path, inode)
      }
      before = found
    }, POLL_MS).unref()
    return () => clearInterval(timer)
  }

  #write(path: string, inode: number): void {
    try {
      const pipe = openSync(path, constants.O_WRONLY)
      if (fstatSync(pipe).ino === inode)
        spawn('sh', ['-c', MARKER, this.#mark], { stdio: ['ignore', pipe, 'ignore'] }).on('error', () => {})
      closeSync(pipe)
    } catch {
      /* runc has closed it meanwhile. */
    }
  }
}

/** Paths of the pipes that a process has made and only reads, by inode. */
function outputPipes(pid: number): ReadonlyMap<number, string> {
  try {
    const pipes = readdirSync(`/proc/${pid}/fd`).flatMap(number => {
      const path = `/proc/${pid}/fd/${number}`
      const [, inode] = /^pipe:\[(\d+)\]$/.exec(readlinkSync(path)) ?? []
      const isOutput = Number(number) >= GIVEN_FILES && (lstatSync(path).mode & constants.S_IWUSR) === 0
      return inode === undefined ? [] : [{ inode: Number(inode), path, isOutput }]
    })
    const others = new Set(pipes.filter(({ isOutput }) => !isOutput).map(({ inode }) => inode))
    return new Map(pipes.filter(({ inode }) => !others.has(inode)).map(({ inode, path }) => [inode, path]))
  } catch {
    return new Map()
  } // The process has closed a file, or has ended.
}
