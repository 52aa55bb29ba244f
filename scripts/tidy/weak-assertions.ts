/**
 * Reports patterns of tap that match more than they seem to. Under `match` and `has`, an empty list matches
 * every one. Under `match`, a text matches every text that contains it. Pure.
 */
import ts from '@typescript/typescript6'
import { isTest, lineOf, type Problem, type Source, walk } from './source.ts'

const BY_SUBSTRING: ReadonlySet<string> = new Set(['match', 'matchStrict', 'resolveMatch'])
const BY_SUBSET: ReadonlySet<string> = new Set([...BY_SUBSTRING, 'has', 'hasStrict'])
/** Texts that their opposite contains. */
const WEAK_TEXTS: ReadonlySet<string> = new Set([
  'healthy',
  'reachable',
  'changed',
  'known',
  'available',
  'active',
  'valid',
  'confirmed',
  'usable'
])

export function weakAssertions(source: Source): Problem[] {
  const { path, tree } = source
  if (tree === undefined || !isTest(source)) return []
  const problems: Problem[] = []
  walk(tree, call => {
    if (!ts.isCallExpression(call) || !ts.isPropertyAccessExpression(call.expression)) return
    const method = call.expression.name.text
    const pattern = call.arguments[1]
    if (!BY_SUBSET.has(method) || pattern === undefined) return
    for (const leaf of leavesOf(pattern)) {
      const advice = adviceFor(leaf, method)
      if (advice !== null) problems.push({ path, line: lineOf(tree, leaf), reason: `under ${method}, ${advice}` })
    }
  })
  return problems
}

function leavesOf(node: ts.Expression): readonly ts.Expression[] {
  if (ts.isArrayLiteralExpression(node) && node.elements.length > 0) return node.elements.flatMap(leavesOf)
  if (ts.isConditionalExpression(node)) return [node.whenTrue, node.whenFalse].flatMap(leavesOf)
  if (!ts.isObjectLiteralExpression(node)) return [node]
  return node.properties.flatMap(property => (ts.isPropertyAssignment(property) ? leavesOf(property.initializer) : []))
}

function adviceFor(leaf: ts.Expression, method: string): string | null {
  if (ts.isArrayLiteralExpression(leaf)) return '[] matches every list: compare it by itself, or write { length: 0 }'
  const isWeak = BY_SUBSTRING.has(method) && ts.isStringLiteralLike(leaf) && WEAK_TEXTS.has(leaf.text)
  return isWeak ? `'${leaf.text}' matches every text that contains it: write /^${leaf.text}$/` : null
}
