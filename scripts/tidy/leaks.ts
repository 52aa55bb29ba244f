/**
 * Finds what must not be committed: paths of one machine, registry hosts, to-do comments without an issue number.
 *
 * Pure.
 */
import ts from '@typescript/typescript6'
import { inText, type Problem, type Source } from './source.ts'

interface Leak {
  readonly pattern: RegExp
  readonly reason: string
  readonly where: 'anywhere' | 'code'
}

const MACHINE = 'a path of one machine'
const REGISTRY = 'the host of a registry'

// One letter of each name is in brackets, so that this list does not find itself.
const LEAKS: readonly Leak[] = [
  { pattern: /\/work\/(main|shared)\b/, reason: MACHINE, where: 'anywhere' },
  { pattern: /(^|[\s'"`(=:])\/(home|Users)\/[a-z]/, reason: MACHINE, where: 'anywhere' },
  { pattern: /(^|[\s'"`(=:])\/(root|tmp)\/[\w.-]/, reason: MACHINE, where: 'code' },
  // Two roles of one package import from their folder `shared`.
  { pattern: /\.\.\/shared\b(?!\/[\w/-]+\.ts')/, reason: 'a path outside the repository', where: 'anywhere' },
  { pattern: /\bregistry\.[a-z0-9-]+\.[a-z]{2,}\b|\bnpm\.pkg\.github\.com\b/, reason: REGISTRY, where: 'anywhere' },
  { pattern: /\b(verdacci[o]|artifactor[y]|npmmirro[r])\b/, reason: REGISTRY, where: 'anywhere' }
]

export function leakProblems(source: Source): Problem[] {
  const { path, text, tree } = source
  const found: Problem[] = []
  for (const [at, row] of text.split('\n').entries()) {
    for (const { pattern, reason, where } of LEAKS) {
      if (where === 'code' && tree === undefined) continue
      if (pattern.test(row)) found.push({ path, line: at + 1, reason })
    }
  }
  return tree === undefined ? found : [...found, ...todoProblems(path, text, tree)]
}

const MARK = /\b(TODO|FIXME|XXX|HACK)\b(?!.*#\d+)/

/** To-do comments need an issue number. */
function todoProblems(path: string, text: string, tree: ts.SourceFile): Problem[] {
  if (!MARK.test(text)) return [] // Finding the comments is slow.
  return comments(text, tree).flatMap(({ pos, end }) => {
    const first = tree.getLineAndCharacterOfPosition(pos).line + 1
    return text
      .slice(pos, end)
      .split('\n')
      .flatMap((row, at) => {
        const mark = MARK.exec(row)?.[1]
        const reason = `${mark} without an issue number (#12)`
        return mark === undefined ? [] : [{ path, line: first + at, reason }]
      })
  })
}

/** All comments, without those that are part of a string. */
function comments(text: string, tree: ts.SourceFile): ts.CommentRange[] {
  const found = new Map<number, ts.CommentRange>()
  const visit = (node: ts.Node): void => {
    const before = ts.getLeadingCommentRanges(text, node.getFullStart()) ?? []
    const after = ts.getTrailingCommentRanges(text, node.getEnd()) ?? []
    for (const range of [...before, ...after]) found.set(range.pos, range)
    for (const child of node.getChildren(tree)) visit(child)
  }
  visit(tree)
  return [...found.values()].filter(range => !inText(tree, range.pos))
}
