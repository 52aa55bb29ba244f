/** Applies files such as .gitignore to the paths below a directory, by the rules of git. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import ignore, { type Ignore } from 'ignore'

/**
 * @param names - of the files with patterns. A later one overrides an earlier one.
 * @returns a test for paths that are relative to the directory
 */
export function ignoredBy(directory: string, names: readonly string[]): (path: string) => boolean {
  const byFolder = new Map<string, Ignore>()
  const rulesIn = (folder: string): Ignore =>
    byFolder.getOrInsertComputed(folder, () => {
      const files = names.map(name => join(directory, folder, name)).filter(existsSync)
      return ignore({ ignorecase: false }).add(files.map(file => readFileSync(file, 'utf8')).join('\n'))
    })
  return path => {
    const segments = path.split('/')
    let isIgnored = false
    for (let depth = 0; depth < segments.length; depth++) {
      const { ignored, unignored } = rulesIn(segments.slice(0, depth).join('/')).test(segments.slice(depth).join('/'))
      isIgnored = ignored || (isIgnored && !unignored)
    }
    return isIgnored
  }
}
