/**
 * Layout rules that Biome does not have: no semicolons, single quotes, a space before parameters.
 *
 * Pure.
 */
import ts from '@typescript/typescript6'
import { inText, type Problem, type Source, walk } from './source.ts'

interface LayoutError { readonly from: number, readonly to: number, readonly instead: string, readonly reason: string }

export function layoutProblems ({ path, text, tree }: Source): Problem[] {
  if (tree === undefined) return []
  const lineAt = (position: number): number => tree.getLineAndCharacterOfPosition(position).line + 1
  return layoutErrors(text, tree).map(({ from, reason }) => ({ path, line: lineAt(from), reason }))
}

/** The text with all layout errors corrected. */
export function fixLayout ({ text, tree }: Source): string {
  if (tree === undefined) return text
  const lastFirst = layoutErrors(text, tree).sort((one, other) => other.from - one.from)
  return lastFirst.reduce((now, { from, to, instead }) => now.slice(0, from) + instead + now.slice(to), text)
}

function layoutErrors (text: string, tree: ts.SourceFile): LayoutError[] {
  const found: LayoutError[] = []
  const slip = (from: number, to: number, instead: string, reason: string): void => {
    found.push({ from, to, instead, reason })
  }
  walk(tree, node => {
    const semicolon = endingSemicolon(node, tree)
    if (semicolon !== undefined) slip(semicolon, semicolon + 1, '', 'remove the semicolon at the end')
    const quoted = doubleQuoted(node, tree)
    if (quoted !== undefined) found.push(quoted)
    const between = memberSemicolon(node, tree)
    if (between !== undefined) slip(between, between + 1, ',', 'use a comma between members on one line')
    const open = tightParenthesis(node, text)
    if (open !== undefined) slip(open, open, ' ', 'put a space before the parameters')
  })
  for (const match of text.matchAll(/[ \t]+$/gm)) {
    if (inText(tree, match.index)) continue
    slip(match.index, match.index + match[0].length, '', 'remove the space at the end of the line')
  }
  if (!text.endsWith('\n')) slip(text.length, text.length, '\n', 'end the last line with a newline')
  return found
}

const ENDED = new Set([
  ts.SyntaxKind.VariableStatement, ts.SyntaxKind.ExpressionStatement, ts.SyntaxKind.ReturnStatement,
  ts.SyntaxKind.ThrowStatement, ts.SyntaxKind.BreakStatement, ts.SyntaxKind.ContinueStatement,
  ts.SyntaxKind.ImportDeclaration, ts.SyntaxKind.ExportDeclaration, ts.SyntaxKind.TypeAliasDeclaration,
  ts.SyntaxKind.PropertyDeclaration, ts.SyntaxKind.PropertySignature, ts.SyntaxKind.MethodSignature
])

/**
 * Position of a semicolon at the end of a statement or member and of its line. Semicolons within a line are allowed.
 */
function endingSemicolon (node: ts.Node, tree: ts.SourceFile): number | undefined {
  const at = node.getEnd() - 1
  if (!ENDED.has(node.kind) || tree.text[at] !== ';') return undefined
  return /^[ \t]*(\n|\/\/|$)/.test(tree.text.slice(at + 1, at + 200)) ? at : undefined
}

/** Position of a semicolon between two members of a type on one line. */
function memberSemicolon (node: ts.Node, tree: ts.SourceFile): number | undefined {
  const at = node.getEnd() - 1
  const member = ts.isPropertySignature(node) || ts.isMethodSignature(node)
  return member && tree.text[at] === ';' && /^ *[^\s/]/.test(tree.text.slice(at + 1, at + 200)) ? at : undefined
}

function doubleQuoted (node: ts.Node, tree: ts.SourceFile): LayoutError | undefined {
  if (!ts.isStringLiteral(node)) return undefined
  const written = node.getText(tree)
  if (!written.startsWith('"') || /['\\]/.test(written)) return undefined
  const instead = `'${written.slice(1, -1)}'`
  return { from: node.getStart(tree), to: node.getEnd(), instead, reason: 'use single quotes' }
}

/** Position of a parenthesis without a space after the name of a function or method. */
function tightParenthesis (node: ts.Node, text: string): number | undefined {
  if (ts.isConstructorDeclaration(node)) {
    const end = node.getStart() + node.getText().indexOf('(')
    return text[end - 1] === ' ' ? undefined : end
  }
  const named = ts.isFunctionDeclaration(node) || ts.isMethodDeclaration(node) || ts.isAccessor(node)
  if (!named || node.name === undefined || node.typeParameters !== undefined) return undefined
  return text[node.name.getEnd()] === '(' ? node.name.getEnd() : undefined
}
