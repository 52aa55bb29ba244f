/** The programs of two releases, installed for each node at a path that stays the same, as a package manager does. */
import { execFileSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'

export type Release = 'old' | 'new'
type Packaging = typeof import('../../packaging/assemble.ts')

export class Installations {
  readonly #directory: string

  constructor(directory: string) {
    this.#directory = directory
  }

  /** @param checkout - built sources of the release */
  async assemble(release: Release, checkout: string): Promise<void> {
    const { assemble } = (await import(join(checkout, 'packaging/assemble.ts'))) as Packaging
    assemble(this.#folder(release))
  }

  /** Replace the files of a node. Processes that run there go on. */
  install(node: string, release: Release): void {
    rmSync(this.#folder(node), { recursive: true, force: true })
    execFileSync('cp', ['--archive', '--link', this.#folder(release), this.#folder(node)])
  }

  /** The program `hivemind` of a node or of a release. */
  hivemind(name: string): string {
    return join(this.#folder(name), 'node_modules/@hivemind/cli/bin/hivemind.js')
  }

  #folder(name: string): string {
    return join(this.#directory, `programs-${name}`)
  }
}
