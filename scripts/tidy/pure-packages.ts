/**
 * Checks that pure packages use no timers, randomness, promises or I/O.
 *
 * Pure.
 */
import ts from '@typescript/typescript6'
import { PURE_PACKAGES } from './package-graph.ts'
import { importsOf, lineOf, type Problem, type Source, walk } from './source.ts'

const TIME = 'pure packages get the time as ticks'
const CHANCE = 'pure packages draw random numbers from their state'
const WAITING = 'pure packages never wait'
const WORLD = 'pure packages do no I/O; return an effect'

const BANNED_NAMES: Readonly<Record<string, string>> = {
  Date: TIME,
  performance: TIME,
  Temporal: TIME,
  crypto: CHANCE,
  setTimeout: WAITING,
  setInterval: WAITING,
  setImmediate: WAITING,
  queueMicrotask: WAITING,
  Promise: WAITING,
  PromiseLike: WAITING,
  AbortSignal: WAITING,
  AbortController: WAITING,
  process: WORLD,
  console: WORLD,
  fetch: WORLD,
  globalThis: WORLD,
  global: WORLD,
  require: WORLD,
  Intl: WORLD,
  WeakRef: WORLD
}

export function purityProblems(source: Source): Problem[] {
  const { tree, packageName, folder, path } = source
  if (tree === undefined || packageName === undefined || folder !== 'src' || !PURE_PACKAGES.includes(packageName))
    return []
  const found: Problem[] = []
  for (const { specifier, node } of importsOf(tree)) {
    const own = specifier.startsWith('.') || specifier.startsWith('@hivemind/')
    if (own || (packageName === 'contracts' && specifier === 'zod')) continue
    found.push({ path, line: lineOf(tree, node), reason: `${specifier}: ${WORLD}, and use no third-party packages` })
  }
  walk(tree, node => {
    const reason = banned(node, packageName)
    if (reason !== undefined) found.push({ path, line: lineOf(tree, node), reason })
  })
  return found
}

function banned(node: ts.Node, packageName: string): string | undefined {
  if (ts.isAwaitExpression(node)) return `await: ${WAITING}`
  if (node.kind === ts.SyntaxKind.AsyncKeyword) return `async: ${WAITING}`
  if (ts.isForOfStatement(node) && node.awaitModifier !== undefined) return `for await: ${WAITING}`
  if (node.kind === ts.SyntaxKind.ImportKeyword && ts.isCallExpression(node.parent)) return `import(): ${WORLD}`
  // HivemindError is a class because it is thrown; everything else in pure packages is data and functions.
  if (ts.isClassLike(node) && packageName !== 'base') return 'a class: pure packages consist of data and functions'
  if (isRandom(node)) return `Math.random: ${CHANCE}`
  if (!ts.isIdentifier(node) || !isReference(node)) return undefined
  const reason = Object.hasOwn(BANNED_NAMES, node.text) ? BANNED_NAMES[node.text] : undefined
  return reason === undefined ? undefined : `${node.text}: ${reason}`
}

const isRandom = (node: ts.Node): boolean =>
  ts.isPropertyAccessExpression(node) &&
  node.name.text === 'random' &&
  ts.isIdentifier(node.expression) &&
  node.expression.text === 'Math'

/** Whether a name refers to the global, and not to a field or a declaration. */
function isReference(node: ts.Identifier): boolean {
  const { parent } = node
  if (ts.isPropertyAccessExpression(parent)) return parent.expression === node
  if (ts.isQualifiedName(parent)) return parent.left === node
  if (ts.isPropertyAssignment(parent)) return parent.initializer === node
  if (ts.isBindingElement(parent)) return parent.initializer === node
  if (ts.isVariableDeclaration(parent) || ts.isParameter(parent)) return parent.initializer === node
  return !(
    ts.isPropertySignature(parent) ||
    ts.isPropertyDeclaration(parent) ||
    ts.isMethodSignature(parent) ||
    ts.isMethodDeclaration(parent) ||
    ts.isFunctionDeclaration(parent) ||
    ts.isImportSpecifier(parent) ||
    ts.isExportSpecifier(parent) ||
    ts.isLiteralTypeNode(parent) ||
    ts.isNamedTupleMember(parent)
  )
}
