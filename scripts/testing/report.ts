/** Prints the results of a run: each file and failure as it ends, and a summary whose last line has the counts. */
import type { Failure, TapEvent, Totals } from './tap-stream.ts'

const SLOWEST_SHOWN = 10

export class Report {
  readonly totals: Totals = { passed: 0, failed: 0, skipped: 0 }
  readonly #files: number
  readonly #print: (text: string) => void
  readonly #startedMs = performance.now()
  readonly #ended: Array<{ readonly name: string, readonly ms: number }> = []
  readonly #failures: Failure[] = []
  /** Files with skipped tests, by the reason. */
  readonly #skips = new Map<string, Set<string>>()

  /** @param files - how many will run */
  constructor (files: number, print: (text: string) => void) {
    this.#files = files
    this.#print = print
  }

  add (event: TapEvent): void {
    if (event.type === 'skip') {
      this.#skips.set(event.reason, (this.#skips.get(event.reason) ?? new Set<string>()).add(event.file))
    } else if (event.type === 'failure') {
      this.#failures.push(event.failure)
      const { path, detail } = event.failure
      this.#print(['', `FAIL ${path.join('\n   > ')}`, ...detail.map(row => `     ${row}`), ''].join('\n'))
    } else this.#addFile(event)
  }

  #addFile ({ name, ok, ms, totals: { passed, failed, skipped } }: TapEvent & { type: 'file' }): void {
    this.totals.passed += passed
    this.totals.failed += failed
    this.totals.skipped += skipped
    const ended = String(this.#ended.push({ name, ms })).padStart(String(this.#files).length)
    const tests = `${passed + failed} tests${skipped > 0 ? `, ${skipped} skipped` : ''}`
    this.#print(`[${ended}/${this.#files}] ${ok ? 'ok  ' : 'FAIL'} ${name}  ${tests}  ${Math.round(ms)} ms`)
  }

  /** @param advice - lines on what else to install or to run */
  end (advice: readonly string[]): void {
    const slowest = this.#ended.toSorted((one, other) => other.ms - one.ms).slice(0, SLOWEST_SHOWN)
    this.#list('slowest', slowest.map(({ name, ms }) => `${(ms / 1_000).toFixed(1).padStart(6)} s  ${name}`))
    this.#list('skipped', [...this.#skips].map(([reason, files]) =>
      `${reason || 'no reason given'}: ${[...files].join(', ')}`))
    if (advice.length > 0) this.#print(`\n${advice.join('\n')}`)
    this.#list('failed', this.#failures.map(({ path }) => path.join(' > ')))
    const { passed, failed, skipped } = this.totals
    this.#print(`\n${skipped} skipped, ${Math.round((performance.now() - this.#startedMs) / 1_000)} s`)
    this.#print(`${passed} passed, ${failed} failed`)
  }

  #list (title: string, lines: readonly string[]): void {
    if (lines.length > 0) this.#print(`\n${title}:\n${lines.map(line => `  ${line}`).join('\n')}`)
  }
}
