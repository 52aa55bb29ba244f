/** A terminal in a container. It shows what the container prints, until somebody types: then it is a shell. */
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { lstatSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Duplex, type Readable, type Writable } from 'node:stream'
import type { GuestPlace } from '../driver.ts'
import { bundleOf } from './paths.ts'
import { outputOf, runcOptions } from './runtime.ts'

const LINES = 100

type Shell = ChildProcessByStdio<Writable, Readable, null>

export class ContainerConsole extends Duplex {
  readonly #place: GuestPlace
  readonly #pid: number
  #follower: ChildProcessByStdio<null, Readable, null> | null = null
  #shell: Shell | null = null

  /** @param pid - main process of the container, with which this ends */
  constructor (place: GuestPlace, pid: number) {
    super({ allowHalfOpen: false })
    this.#place = place
    this.#pid = pid
    this.#follow(LINES)
  }

  #follow (lines: number): void {
    const child = spawn('tail', [
      '--lines', String(lines), '--follow=name', '--retry', `--pid=${this.#pid}`, '--', outputOf(this.#place)
    ], { stdio: ['ignore', 'pipe', 'ignore'] })
    this.#follower = child
    const lineReader = createInterface({ input: child.stdout })
    lineReader.on('line', line => this.push(readOutput(line)))
    lineReader.on('close', () => { if (this.#follower === child) this.push(null) })
    child.on('error', error => this.destroy(error))
  }

  #openShell (): Shell {
    const [option = '', path = ''] = runcOptions(this.#place)
    // `script` gives the shell a terminal, and needs the command as text.
    const child = spawn('script', [
      '--quiet', '--return', '--command', `exec runc ${option} "$RUNC_ROOT" exec --tty guest /bin/sh`, '/dev/null'
    ], { env: { ...process.env, SHELL: '/bin/sh', RUNC_ROOT: path }, stdio: ['pipe', 'pipe', 'ignore'] })
    child.stdout.on('data', chunk => { if (!this.push(chunk)) child.stdout.pause() })
    child.stdin.on('error', () => {}) // It has ended, which is seen below.
    child.on('error', error => this.destroy(error))
    child.on('close', () => {
      this.#shell = null
      if (!this.destroyed) this.#follow(0)
    })
    this.#follower?.kill()
    this.#follower = null
    return child
  }

  get #hasShell (): boolean {
    const path = join(bundleOf(this.#place), 'files/bin/sh')
    return lstatSync(path, { throwIfNoEntry: false }) !== undefined
  }

  override _read (): void { this.#shell?.stdout.resume() }

  override _write (typed: Buffer, _: BufferEncoding, done: (error?: Error | null) => void): void {
    if (this.#shell === null && this.#hasShell) this.#shell = this.#openShell()
    this.#shell?.stdin.write(typed)
    done()
  }

  override _destroy (error: Error | null, done: (error?: Error | null) => void): void {
    this.#follower?.kill()
    this.#shell?.kill('SIGHUP')
    done(error)
  }
}

/** A line of the file that conmon writes: time, stream, `F` for a complete line or `P` for a part of one, and text. */
function readOutput (line: string): string {
  const [, part, text = ''] = /^\S+ \S+ ([FP]) (.*)$/s.exec(line) ?? []
  return part === undefined ? '' : `${text}${part === 'F' ? '\r\n' : ''}`
}
