/** The backups of the shop, as files. A repair leaves a damaged folder as it is, and begins the next one. */
import { existsSync, globSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename } from 'node:path'
import { APP } from './workload.ts'

export class Repository {
  readonly #folders: string
  #damaged = ''

  constructor(path: string) {
    this.#folders = `${path}/app/${APP}*`
  }

  get snapshots(): readonly string[] {
    return globSync(`${this.#folders}/snapshots/*`)
      .map(path => basename(path).slice(0, 4))
      .sort()
  }

  /** Whether the folder that takes new backups is intact. */
  get isWhole(): boolean {
    return !(this.#damaged.startsWith(`${this.#newest}/`) && existsSync(this.#damaged))
  }

  /** Change a byte of the oldest data, which a backup refers to. Nothing happens while the repository is away. */
  damage(): void {
    if (this.#newest === undefined || !this.isWhole) return
    const [pack] = globSync(`${this.#newest}/data/*/*`)
      .filter(path => /\/\w{64}$/.test(path))
      .sort((one, other) => statSync(one).mtimeMs - statSync(other).mtimeMs)
    if (pack === undefined) return
    writeFileSync(
      pack,
      readFileSync(pack).map((byte, at) => (at === 0 ? ~byte : byte))
    )
    this.#damaged = pack
  }

  get #newest(): string | undefined {
    return globSync(this.#folders)
      .sort((one, other) => one.localeCompare(other, 'en', { numeric: true }))
      .at(-1)
  }
}
