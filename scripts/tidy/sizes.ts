/** Limits the length of files, functions and lines, and the size of folders. Pure. */
import { posix } from 'node:path'
import ts from '@typescript/typescript6'
import { isTest, lineOf, type Problem, type Source, walk } from './source.ts'

const FOLDER_FILES_MAX = 15
const FILE_LINES_MAX = 500
const FUNCTION_LINES_MAX = 70
export const COLUMNS_MAX = 120
/** Columns beside a long string that may make its line too wide: `return`, a name, `errorOf('CODE', ...)`. */
const REST_MAX = 50

export function sizeProblems (source: Source): Problem[] {
  const { path, text, tree } = source
  if (tree === undefined) return []
  const rows = text.replace(/\n$/, '').split('\n')
  const longFile = { path, line: 0, reason: `${rows.length} lines; the maximum is ${FILE_LINES_MAX}` }
  return [
    ...rows.length > FILE_LINES_MAX ? [longFile] : [],
    ...isTest(source) ? [] : longFunctions(path, tree), // Test functions are only limited by their file.
    ...rows.flatMap((row, at) =>
      isWide(row) ? [{ path, line: at + 1, reason: `${row.length} columns; the maximum is ${COLUMNS_MAX}` }] : [])
  ]
}

/** Source folders with more files than a reader can take in at a glance. */
export function largeFolders (sources: readonly Source[]): Problem[] {
  const code = sources.filter(({ folder }) => folder === 'src')
  return [...Map.groupBy(code, ({ path }) => posix.dirname(path))]
    .filter(([, files]) => files.length > FOLDER_FILES_MAX)
    .map(([path]) => ({ path, line: 0, reason: `more than ${FOLDER_FILES_MAX} files: make subfolders` }))
}

/** A line may be wide if it mostly consists of one string. */
export function isWide (row: string): boolean {
  if (row.length <= COLUMNS_MAX) return false
  const texts = row.match(/'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|`(?:[^`\\]|\\.)*`/g) ?? []
  const longest = Math.max(0, ...texts.map(text => text.length))
  return row.trimStart().length - longest > REST_MAX
}

function longFunctions (path: string, tree: ts.SourceFile): Problem[] {
  const found: Problem[] = []
  walk(tree, node => {
    if (!ts.isFunctionLike(node) || !('body' in node) || node.body === undefined) return
    const line = lineOf(tree, node)
    const lines = tree.getLineAndCharacterOfPosition(node.getEnd()).line + 2 - line
    if (lines > FUNCTION_LINES_MAX)
      found.push({ path, line, reason: `${nameOf(node)} has ${lines} lines; the maximum is ${FUNCTION_LINES_MAX}` })
  })
  return found
}

function nameOf (node: ts.SignatureDeclaration): string {
  if (ts.isConstructorDeclaration(node)) return 'constructor'
  if (node.name !== undefined) return node.name.getText()
  const { parent } = node
  const named = ts.isVariableDeclaration(parent) || ts.isPropertyAssignment(parent) || ts.isPropertyDeclaration(parent)
  return named ? parent.name.getText() : 'function'
}
