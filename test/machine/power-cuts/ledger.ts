/**
 * What the machine has acknowledged. It is a file outside the machine, so that each part checks the earlier ones too.
 */
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { readIfAny } from '@hivemind/system'

export type Topic = 'event' | 'order' | 'image' | 'release' | 'backup'

export class Ledger {
  readonly #path: string

  constructor(folder: string) {
    this.#path = join(folder, 'ledger')
  }

  add(topic: Topic, value: string | number): void {
    appendFileSync(this.#path, `${topic} ${value}\n`)
  }

  all(topic: Topic): string[] {
    return (readIfAny(this.#path) ?? '')
      .split('\n')
      .flatMap(line => (line.startsWith(`${topic} `) ? line.slice(topic.length + 1) : []))
  }

  newest(topic: Topic): number {
    return Number(this.all(topic).at(-1) ?? 0)
  }

  missing(topic: Topic, found: readonly string[]): string[] {
    const present = new Set(found)
    return this.all(topic).filter(value => !present.has(value))
  }
}
