/**
 * Remembers which test files have passed on the present working tree, for `--resume`.
 *
 * Each pass is an empty file in `tmp/passed-tests/HASH`, so a run may end at any moment, and shards may run side by
 * side. Runs git; reads every file that git does not ignore.
 */
import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { existsSync, lstatSync, mkdirSync, readFileSync, readlinkSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TapEvent } from './tap-stream.ts'

export class PassedFiles {
  readonly #root: string
  readonly #tree: string
  readonly #folder: string

  /** @returns undefined outside a checkout of git */
  static open(root: string): PassedFiles | undefined {
    const tree = hashTree(root)
    return tree === undefined ? undefined : new PassedFiles(root, tree)
  }

  private constructor(root: string, tree: string) {
    this.#root = root
    this.#tree = tree
    this.#folder = join(root, 'tmp', 'passed-tests', tree)
  }

  has(file: string): boolean {
    return existsSync(this.#markOf(file))
  }

  /** The last result of a file counts. */
  add(event: TapEvent): void {
    if (event.type !== 'file') return
    const mark = this.#markOf(event.name)
    rmSync(mark, { force: true })
    if (!event.ok || event.totals.skipped > 0) return
    // After an edit during the run, a pass proves nothing about the tree before or after it.
    if (hashTree(this.#root) !== this.#tree) return
    mkdirSync(this.#folder, { recursive: true })
    writeFileSync(mark, '')
  }

  #markOf(file: string): string {
    return join(this.#folder, encodeURIComponent(file))
  }
}

/** Only the files count, so the hash stays when they are staged or committed. */
function hashTree(root: string): string | undefined {
  const words = ['ls-files', '--cached', '--others', '--exclude-standard', '-z']
  const { status, stdout } = spawnSync('git', words, { cwd: root, encoding: 'utf8', maxBuffer: Infinity })
  // Git lists nothing in a copy that lies in an ignored folder of another checkout.
  if (status !== 0 || stdout === '') return undefined
  const entries = stdout
    .split('\0')
    .sort()
    .map(path => ({ path, content: describeFile(join(root, path)) }))
  return hash('sha256', JSON.stringify(entries.filter(({ content }) => content !== undefined)))
}

function describeFile(path: string): string | undefined {
  try {
    const stats = lstatSync(path)
    if (stats.isSymbolicLink()) return `link ${readlinkSync(path)}`
    return stats.isFile() ? `${stats.mode} ${hash('sha1', readFileSync(path))}` : undefined
  } catch {
    return undefined // It was deleted, perhaps just now.
  }
}
