/** Prints the results of a run: each file and failure as it ends, and a summary whose last line has the counts. */
import type { Durations } from './durations.ts'
import type { Failure, TapEvent, Totals } from './tap-stream.ts'

type EventOf<Type> = TapEvent & { readonly type: Type }

const SLOWEST_SHOWN = 10

const titleOf = ({ path }: Failure): string => path.join(' > ')

export class Report {
  readonly #files: number
  readonly #print: (text: string) => void
  readonly #maySkip: (reason: string) => boolean
  readonly #startedMs = performance.now()
  /** The last run of each file, by its name. */
  readonly #ended = new Map<string, EventOf<'file'>>()
  #failures: Failure[] = []
  #skips: Array<EventOf<'skip'>> = []
  /** What has failed in the first run of the files that got a second one. */
  readonly #firstFailures: Failure[] = []

  /** @param files - how many will run @param maySkip - a test that is skipped for any other reason counts as failed */
  constructor(files: number, print: (text: string) => void, maySkip: (reason: string) => boolean = () => true) {
    this.#files = files
    this.#print = print
    this.#maySkip = maySkip
  }

  get totals(): Totals {
    const sum = (result: keyof Totals): number =>
      [...this.#ended.values()].reduce((count, { totals }) => count + totals[result], 0)
    const unexpected = this.#unexpectedSkips.length
    return { passed: sum('passed'), failed: sum('failed') + unexpected, skipped: sum('skipped') - unexpected }
  }

  get failedFiles(): string[] {
    return [...this.#ended.values()].filter(({ ok }) => !ok).map(({ name }) => name)
  }

  /** Of the files that have passed with all their tests. */
  get durations(): Durations {
    const whole = [...this.#ended.values()].filter(({ ok, totals }) => ok && totals.skipped === 0)
    return Object.fromEntries(whole.map(({ name, ms }) => [name, Math.ceil(ms / 1_000)]))
  }

  get #unexpectedSkips(): Array<EventOf<'skip'>> {
    return this.#skips.filter(({ reason }) => !this.#maySkip(reason))
  }

  add(event: TapEvent): void {
    if (event.type === 'skip') this.#skips.push(event)
    else if (event.type === 'failure') {
      this.#failures.push(event.failure)
      const { path, detail } = event.failure
      this.#print(['', `FAIL ${path.join('\n   > ')}`, ...detail.map(row => `     ${row}`), ''].join('\n'))
    } else this.#addFile(event)
  }

  /** The next result of this file replaces its first one. */
  beginSecondRun(file: string): void {
    this.#print(`\nonce more, alone: ${file}`)
    this.#firstFailures.push(...this.#failures.filter(({ path }) => path[0] === file))
    this.#failures = this.#failures.filter(({ path }) => path[0] !== file)
    this.#skips = this.#skips.filter(skip => skip.file !== file)
  }

  #addFile(event: EventOf<'file'>): void {
    const {
      name,
      ok,
      ms,
      totals: { passed, failed, skipped }
    } = event
    const ended = String(this.#ended.set(name, event).size).padStart(String(this.#files).length)
    const tests = `${passed + failed} tests${skipped > 0 ? `, ${skipped} skipped` : ''}`
    this.#print(`[${ended}/${this.#files}] ${ok ? 'ok  ' : 'FAIL'} ${name}  ${tests}  ${Math.round(ms)} ms`)
  }

  /** @param advice - lines on what else to install or to run */
  end(advice: readonly string[]): void {
    const slowest = [...this.#ended.values()].sort((one, other) => other.ms - one.ms).slice(0, SLOWEST_SHOWN)
    this.#list(
      'slowest',
      slowest.map(({ name, ms }) => `${(ms / 1_000).toFixed(1).padStart(6)} s  ${name}`)
    )
    this.#list(
      'skipped',
      [...Map.groupBy(this.#skips, ({ reason }) => reason)].map(
        ([reason, skips]) => `${reason || 'no reason given'}: ${[...new Set(skips.map(({ file }) => file))].join(', ')}`
      )
    )
    if (advice.length > 0) this.#print(`\n${advice.join('\n')}`)
    this.#list('flaky', this.#firstFailures.filter(({ path: [file = ''] }) => this.#ended.get(file)?.ok).map(titleOf))
    this.#list('failed', [
      ...this.#failures.map(titleOf),
      ...this.#unexpectedSkips.map(({ file, reason }) => `${file} > must not be skipped in CI: ${reason}`)
    ])
    const { passed, failed, skipped } = this.totals
    this.#print(`\n${skipped} skipped, ${Math.round((performance.now() - this.#startedMs) / 1_000)} s`)
    this.#print(`${passed} passed, ${failed} failed`)
  }

  #list(title: string, lines: readonly string[]): void {
    if (lines.length > 0) this.#print(`\n${title}:\n${lines.map(line => `  ${line}`).join('\n')}`)
  }
}
