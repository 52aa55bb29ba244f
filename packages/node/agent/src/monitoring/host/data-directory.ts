/**
 * Checks that the data directory is still in its place. An agent keeps its files open, so it would work on after they
 * were deleted, and lose everything at its next start.
 */
import { statSync } from 'node:fs'
import { access, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { expectWritable } from '@hivemind/system'
import type { Finding } from '../finding.ts'
import { finding } from '../problem-types/index.ts'

/** No agent starts as the same member without these. */
const NEEDED = ['agent.json', 'identity.key', 'wal']

export class DataDirectoryCheck {
  readonly #path: string
  readonly #original: { readonly dev: number; readonly ino: number }

  constructor(path: string) {
    this.#path = path
    this.#original = statSync(path)
  }

  async findings(node: string): Promise<readonly Finding[]> {
    const fault = await this.#fault()
    return fault === null ? [] : [finding('data-directory-fails', `node/${node}`, { node, fault })]
  }

  async #fault(): Promise<string | null> {
    try {
      const { dev, ino } = await stat(this.#path)
      if (dev !== this.#original.dev || ino !== this.#original.ino) return `${this.#path} was replaced or unmounted`
      await expectWritable(this.#path, 'boots')
      for (const name of NEEDED) await access(join(this.#path, name))
      return null
    } catch (error) {
      const { code, path, message } = error as NodeJS.ErrnoException
      return code === 'ENOENT' ? `${path} is gone` : code === 'EROFS' ? `${this.#path} is read-only` : message
    }
  }
}
