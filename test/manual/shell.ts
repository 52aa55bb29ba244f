/** A reader's terminal: one bash that keeps its directory and variables, and ends at the first command that fails. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'

const DONE = '\0done\0'
/** It only limits commands that never end. */
const LIMIT_MS = 600_000

export class Shell {
  readonly #bash: ChildProcessWithoutNullStreams
  #output = ''
  #hasEnded = false
  #changed: () => void = () => {}

  /** @param prefix - runs a program on the machine */
  constructor([program = '', ...words]: readonly string[], env: NodeJS.ProcessEnv) {
    this.#bash = spawn(program, [...words, 'bash'], { env })
    this.#bash.stdin.on('error', () => {}) // `type` reports the end.
    this.#bash.stdout.setEncoding('utf8').on('data', text => {
      this.#output += String(text).replaceAll('\r', '\n')
      this.#changed()
    })
    this.#bash.on('exit', () => {
      this.#hasEnded = true
      this.#changed()
    })
    this.#bash.stdin.write('exec 2>&1; set -eo pipefail; cd; trap \'echo "exit $?: $BASH_COMMAND"\' ERR\n')
  }

  close(): void {
    this.#bash.stdin.end()
  }

  /** @returns what the commands print @throws {Error} when one fails */
  async type(code: string): Promise<string> {
    this.#output = ''
    this.#bash.stdin.write(`{ ${code}\n} </dev/null; printf '\\0done\\0'\n`)
    const limit = setTimeout(() => this.#bash.kill('SIGKILL'), LIMIT_MS)
    while (!this.#output.includes(DONE) && !this.#hasEnded)
      await new Promise<void>(resolve => {
        this.#changed = resolve
      })
    clearTimeout(limit)
    if (!this.#hasEnded) return this.#output.replace(DONE, '')
    // The summary of a run has only the message, so that names the very command, and its exit code.
    const [end = `failed: ${code.split('\n')[0]}`] = /^exit \d+: .*/m.exec(this.#output) ?? []
    throw new Error(end, { cause: this.#output })
  }
}
