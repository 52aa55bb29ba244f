/**
 * Rejects names that say nothing, for files and declarations.
 *
 * Fields and methods are allowed, since others define many of them: `log.info`, the `data` of a DOM event. Pure.
 */
import ts from '@typescript/typescript6'
import { lineOf, type Problem, type Source, walk, wordsOf } from './source.ts'

/** Never allowed, not even as part of a name. */
const NEVER_INSIDE = new Set(['manager', 'managers', 'helper', 'helpers', 'util', 'utils', 'misc'])
/** Not allowed as the whole name; `commonPrefix`, `dataDir` and `handleSignal` are fine. */
const NEVER_ALONE = new Set([...NEVER_INSIDE, 'common', 'data', 'info', 'handle'])

export function nameProblems({ path, tree }: Source): Problem[] {
  const found: Problem[] = []
  for (const folder of path.split('/')) {
    const word = forbidden(wordsOf(folder.split('.')[0] ?? ''))
    if (word !== undefined)
      found.push({ path, line: 0, reason: `"${word}" in ${folder} says nothing: use a specific name` })
  }
  if (tree === undefined) return found
  walk(tree, node => {
    if (!declares(node) || node.name === undefined || !ts.isIdentifier(node.name)) return
    const word = forbidden(wordsOf(node.name.text))
    if (word === undefined) return
    found.push({
      path,
      line: lineOf(tree, node),
      reason: `"${word}" in ${node.name.text} says nothing: use a specific name`
    })
  })
  return found
}

function forbidden(parts: readonly string[]): string | undefined {
  const [only] = parts
  if (parts.length === 1 && only !== undefined && NEVER_ALONE.has(only)) return only
  return parts.find(folder => NEVER_INSIDE.has(folder))
}

type Declaration = ts.Node & { readonly name?: ts.Node }

/** A name that we chose ourselves, and not a field that is destructured from another type. */
function declares(node: ts.Node): node is Declaration {
  if (ts.isBindingElement(node)) return node.propertyName !== undefined || !ts.isObjectBindingPattern(node.parent)
  return (
    ts.isVariableDeclaration(node) ||
    ts.isParameter(node) ||
    ts.isFunctionDeclaration(node) ||
    ts.isClassDeclaration(node) ||
    ts.isInterfaceDeclaration(node) ||
    ts.isTypeAliasDeclaration(node)
  )
}
