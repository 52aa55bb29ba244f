/**
 * The console of a container. It shows the container's output until the user types. From then on it is a shell, and
 * ends when that shell does.
 */
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Duplex, type Readable } from 'node:stream'
import type { GuestConsole, Program, TerminalSize } from '../../../driver.ts'
import { decodeOutput } from '../../../logs/output-files.ts'
import type { GuestPlace } from '../../../own-driver.ts'
import { bundleOf, existsInside } from '../paths.ts'
import { outputOf } from '../runtime.ts'
import { execute } from './exec.ts'

const LINES = 100

export class ContainerConsole extends Duplex implements GuestConsole {
  exitCode: number | undefined
  readonly #place: GuestPlace
  readonly #follower: ChildProcessByStdio<null, Readable, null>
  #shell: Program | null = null
  #size: TerminalSize = { rows: 24, columns: 80 }

  /** @param pid - main process of the container, with which the console ends */
  constructor(place: GuestPlace, pid: number) {
    super({ allowHalfOpen: false })
    this.#place = place
    this.#follower = spawn(
      'tail',
      ['--lines', String(LINES), '--follow=name', '--retry', `--pid=${pid}`, '--', outputOf(place)],
      { stdio: ['ignore', 'pipe', 'ignore'] }
    )
    const lineReader = createInterface({ input: this.#follower.stdout })
    lineReader.on('line', line => {
      if (this.#shell === null && !this.push(textOf(line))) this.#follower.stdout.pause()
    })
    lineReader.on('close', () => {
      if (this.#shell === null) this.push(null)
    })
    this.#follower.on('error', error => this.destroy(error))
  }

  async resize(size: TerminalSize): Promise<void> {
    this.#size = size
    await this.#shell?.resize(size)
  }

  #openShell(): Program {
    const shell = execute(this.#place, { command: ['/bin/sh'], terminal: this.#size })
    shell.stdout.on('data', chunk => {
      if (!this.push(chunk)) shell.stdout.pause()
    })
    void shell.exit.then(code => {
      this.exitCode = code
      this.push(null)
    })
    this.#stopFollowing()
    return shell
  }

  #stopFollowing(): void {
    this.#follower.kill()
    this.#follower.stdout.destroy() // A paused stream would stay open.
  }

  get #hasShell(): boolean {
    return existsInside(join(bundleOf(this.#place), 'files'), '/bin/sh')
  }

  override _read(): void {
    ;(this.#shell ?? this.#follower).stdout.resume()
  }

  override _write(typed: Buffer, _: BufferEncoding, done: (error?: Error | null) => void): void {
    try {
      if (this.#shell === null && this.#hasShell) this.#shell = this.#openShell()
    } catch (error) {
      done(error as Error)
      return
    }
    if (this.#shell === null) done()
    else this.#shell.stdin.write(typed, () => done()) // If the shell has ended, its exit code says so.
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#stopFollowing()
    this.#shell?.kill()
    done(error)
  }
}

function textOf(record: string): string {
  const { text = '', isComplete = false } = decodeOutput(record) ?? {}
  return isComplete ? `${text}\r\n` : text
}
