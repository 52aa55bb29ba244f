/**
 * Undoes what a test did to the machine (network namespaces, mounts, files) at its end, after a failure, and on Ctrl-C.
 *
 * Handles signals of the process; runs system commands.
 */
import { spawnSync } from 'node:child_process'
import { accessSync, constants, readFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'

/**
 * Run a system command to its end.
 *
 * @returns its standard output
 * @throws when it fails, with its error output
 */
export function runSystem(...words: readonly string[]): string {
  const [command = '', ...rest] = words
  const { status, stdout, stderr, error } = spawnSync(command, rest, { encoding: 'utf8' })
  if (error !== undefined) throw error
  if (status !== 0) throw new Error(`${words.join(' ')}: exit ${status}: ${stderr.trim()}`)
  return stdout
}

/** Capabilities that root may lack in a container; bits of capabilities(7). */
const CAPABILITIES = { CAP_NET_ADMIN: 12n, CAP_SYS_PTRACE: 19n, CAP_SYS_ADMIN: 21n } as const

/** @returns what is missing for tests that need root and these commands; false if nothing is */
export function unavailable(...commands: readonly string[]): string | false {
  if (process.getuid?.() !== 0) return 'needs root'
  const effective = BigInt(
    `0x${/^CapEff:\s*([0-9a-f]+)$/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? '0'}`
  )
  const lacking = Object.entries(CAPABILITIES).filter(([, bit]) => ((effective >> bit) & 1n) === 0n)
  if (lacking.length > 0) return `needs ${lacking.map(([name]) => name).join(', ')}`
  const folders = [...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin', '/sbin']
  const absent = commands.filter(command => !folders.some(folder => mayRun(join(folder, command))))
  return absent.length === 0 ? false : `needs ${absent.join(', ')}`
}

function mayRun(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}

export class Cleanup {
  readonly #steps: Array<() => void> = []
  readonly #atExit = (): void => {
    this.run()
  }
  readonly #atSignal = (signal: NodeJS.Signals): void => {
    this.run()
    process.exit(signal === 'SIGINT' ? 130 : 143)
  }

  /** @param outer - runs these steps as one of its own */
  constructor(outer?: Cleanup) {
    if (outer !== undefined) {
      outer.add(() => this.run())
      return
    }
    process.on('exit', this.#atExit)
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, this.#atSignal)
  }

  /** Register an undo step. The last one runs first. @returns a function that runs it now instead */
  add(step: () => void): () => void {
    this.#steps.push(step)
    return () => {
      const at = this.#steps.indexOf(step)
      if (at >= 0) this.#steps.splice(at, 1)[0]?.()
    }
  }

  /** Run all steps, even if some of them fail. */
  run(): void {
    for (let step = this.#steps.pop(); step !== undefined; step = this.#steps.pop()) {
      try {
        step()
      } catch (error) {
        process.stderr.write(`cleanup failed: ${String(error)}\n`)
      }
    }
    // Only now, because a second signal would otherwise end the process in the middle of the steps.
    process.off('exit', this.#atExit)
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.off(signal, this.#atSignal)
  }
}
