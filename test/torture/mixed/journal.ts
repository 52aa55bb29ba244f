/** Keeps the history of a mixed run, and writes what changes in it to a timeline for people. */
import { appendFileSync } from 'node:fs'
import { type Entry, type Observation, timeOf } from './history.ts'

export class Journal {
  readonly history: Entry[] = []
  readonly #lines: Array<{ readonly atMs: number; readonly text: string }> = []
  readonly #states = new Map<string, string>()
  readonly #file: string
  #isClosed = false

  constructor(file: string) {
    this.#file = file
  }

  record(observation: Observation, atMs = Date.now()): void {
    if (this.#isClosed) return
    this.history.push({ ...observation, atMs })
    const text = this.#describe(observation)
    if (text !== false) this.note(text)
  }

  note(text: string): void {
    const line = { atMs: Date.now(), text: `${timeOf(Date.now())} ${text.trimEnd().replaceAll('\n', '\n         | ')}` }
    this.#lines.push(line)
    appendFileSync(this.#file, `${line.text}\n`)
  }

  timelineSince(sinceMs: number): string {
    return this.#lines
      .filter(({ atMs }) => atMs >= sinceMs)
      .map(({ text }) => text)
      .join('\n')
  }

  /** Requests that are still under way will fail, because the cluster is taken down. */
  close(): void {
    this.#isClosed = true
  }

  #changes(subject: string, state: unknown): boolean {
    const before = this.#states.get(subject)
    this.#states.set(subject, JSON.stringify(state))
    return before !== this.#states.get(subject)
  }

  #describe(seen: Observation): string | false {
    switch (seen.type) {
      case 'probe':
        return this.#changes(seen.client, seen.error === null) && `${seen.client}: ${seen.error ?? 'works'}`
      case 'accessAttempt':
        return (
          this.#changes(seen.client, seen.admittedBy) &&
          `${seen.client}: gets in at ${seen.admittedBy.join(', ') || 'no node'}`
        )
      case 'look': {
        const names = seen.problems.map(({ type, object }) => `${type} ${object}`)
        return (
          this.#changes(seen.node, [seen.verdict, names]) &&
          [
            `${seen.node} says ${seen.verdict ?? 'nothing'} ${names.join(', ')}`,
            ...seen.problems
              .filter(({ type, object, cause }) => this.#changes(`${type} ${object}`, cause))
              .map(({ severity, type, cause, remedy }) => `${severity} ${type}: ${cause} => ${remedy}`)
          ].join('\n')
        )
      }
      case 'command':
        return `exit ${seen.code} of hivemind ${seen.line}, typed at ${timeOf(seen.startMs)}\n${seen.output}`
      case 'write':
        return this.#changes(seen.server, true) && `database ${seen.server} takes write ${seen.number}`
      case 'read':
        return `the database has ${seen.numbers.length} writes`
      case 'act':
        return this.#changes(`${seen.node} ${seen.fence}`, true) && `${seen.node} acts under fence ${seen.fence}`
      case 'fault':
        return `fault begins: ${seen.name}`
      case 'heal':
        return `fault ends: ${seen.name}`
      case 'facts':
        return JSON.stringify(seen.facts)
      case 'notice':
        return `notice: ${seen.text}`
      default:
        return false
    }
  }
}
