/** Runs a program that prints a line for each event, such as `ip monitor` or `nft monitor`. */
import type { ChildProcess } from 'node:child_process'

/** The memory of `nft monitor` grows with the events that it has seen. */
const RENEWAL_LINES = 5_000

export class MonitorProgram {
  readonly #command: readonly [string, ...string[]]
  readonly #onLine: (line: string) => void
  #child: ChildProcess | null = null
  #lines = 0

  constructor (command: readonly [string, ...string[]], onLine: (line: string) => void) {
    this.#command = command
    this.#onLine = onLine
  }

  /**
   * Start the program unless it runs. Call this regularly, and keep a slow check behind it: the program may be missing
   * or be killed, and the kernel drops events when there are too many.
   */
  keep (): void {
    if (this.#child !== null) return
    const [program, ...args] = this.#command
    const child = process.getBuiltinModule('node:child_process')
      .spawn(program, args, { stdio: ['ignore', 'pipe', 'ignore'] })
    const forget = (): void => { if (this.#child === child) this.#child = null }
    this.#child = child.on('error', forget).on('close', forget)
    this.#lines = 0
    let rest = ''
    child.stdout?.setEncoding('utf8').on('data', (chunk: string) => {
      const lines = (rest + chunk).split('\n')
      rest = lines.pop() ?? ''
      this.#lines += lines.length
      if (this.#child === child) for (const line of lines) this.#onLine(line)
    })
  }

  /** Replace a program that has printed much. Events are missed meanwhile, so call this just before the slow check. */
  renew (): void {
    if (this.#child === null || this.#lines < RENEWAL_LINES) return
    this.stop()
    this.keep()
  }

  stop (): void {
    this.#child?.kill('SIGKILL')
    this.#child = null
  }
}
