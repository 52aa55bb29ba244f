/** Limits the width of comments, which Biome's formatter does not wrap, and the size of folders. Pure. */
import { posix } from 'node:path'
import type { Problem, Source } from './source.ts'

const FOLDER_FILES_MAX = 15
const COLUMNS_MAX = 120
const COMMENT_LINE = /^ *(\/\/|\/?\*)/

export function wideComments({ path, text, tree }: Source): Problem[] {
  if (tree === undefined) return []
  return text.split('\n').flatMap((row, at) => {
    const reason = `${row.length} columns; the maximum is ${COLUMNS_MAX}`
    return row.length > COLUMNS_MAX && COMMENT_LINE.test(row) ? [{ path, line: at + 1, reason }] : []
  })
}

/** Source folders with more files than a reader can take in at a glance. */
export function largeFolders(sources: readonly Source[]): Problem[] {
  const code = sources.filter(({ folder }) => folder === 'src')
  return [...Map.groupBy(code, ({ path }) => posix.dirname(path))]
    .filter(([, files]) => files.length > FOLDER_FILES_MAX)
    .map(([path]) => ({ path, line: 0, reason: `more than ${FOLDER_FILES_MAX} files: make subfolders` }))
}
