/**
 * A source file as the rules of tidy see it, and helpers for its syntax tree.
 *
 * Pure; TypeScript parses.
 */
import ts from '@typescript/typescript6'
import { workspaceAt } from '../workspaces.ts'

export interface Source {
  /** Path from the root of the repository. */
  readonly path: string
  readonly text: string
  /** Its package, e.g. `raft` for `packages/core/raft/src/step.ts`; undefined outside `packages/`. */
  readonly packageName: string | undefined
  /** First folder inside the package or the root: `src`, `test`, `scripts`; empty for a file at the top. */
  readonly folder: string
  /** The syntax tree; undefined for other files than TypeScript. */
  readonly tree: ts.SourceFile | undefined
}

/** A problem that a rule found. The reason says what to do. */
export interface Problem {
  readonly path: string
  /** Counts from 1; 0 stands for the whole file. */
  readonly line: number
  readonly reason: string
}

/** What a package.json declares. */
export interface Manifest {
  readonly name: string
  /** Folder from the root; empty for the root package. */
  readonly folder: string
  readonly dependencies: readonly string[]
  readonly devDependencies: readonly string[]
  /** Entry files in `exports` and `bin`, from the root. */
  readonly entries: readonly string[]
}

export function source(path: string, text: string): Source {
  const parts = path.split('/')
  const packageName = workspaceAt(path)?.name
  const inner = packageName === undefined ? parts : parts.slice(3)
  const folder = inner.length > 1 ? (inner[0] ?? '') : ''
  let tree: ts.SourceFile | undefined
  return {
    path,
    text,
    packageName,
    folder,
    // The check of the documents reads all sources too, and needs no trees.
    get tree(): ts.SourceFile | undefined {
      if (/\.tsx?$/.test(path)) tree ??= ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true)
      return tree
    }
  }
}

export const isTest = ({ path, folder }: Source): boolean =>
  folder === 'test' || folder === 'suite' || path.startsWith('scripts/test/')

/** Line of a node, counting from 1. */
export const lineOf = (tree: ts.SourceFile, node: ts.Node): number =>
  tree.getLineAndCharacterOfPosition(node.getStart(tree)).line + 1

/** Visit every node, parents first. */
export function walk(node: ts.Node, visit: (node: ts.Node) => void): void {
  visit(node)
  ts.forEachChild(node, child => walk(child, visit))
}

/** Whether a position is inside a string or template. */
export function inText(tree: ts.SourceFile, position: number): boolean {
  let inside = false
  walk(tree, node => {
    const text = ts.isTemplateLiteralToken(node) || ts.isStringLiteralLike(node)
    if (text && node.getStart(tree) < position && position < node.getEnd()) inside = true
  })
  return inside
}

export interface Import {
  readonly specifier: string
  readonly node: ts.Node
}

/** All imports and re-exports: statements, `import()` and `import('x').Type`. */
export function importsOf(tree: ts.SourceFile): Import[] {
  const found: Import[] = []
  walk(tree, node => {
    const specifier = specifierOf(node)
    if (specifier !== undefined) found.push({ specifier, node })
  })
  return found
}

function specifierOf(node: ts.Node): string | undefined {
  if (ts.isImportDeclaration(node) || ts.isExportDeclaration(node)) return textOf(node.moduleSpecifier)
  const dynamic = ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword
  if (dynamic) return textOf(node.arguments[0])
  if (ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument)) return textOf(node.argument.literal)
  return undefined
}

const textOf = (node: ts.Node | undefined): string | undefined =>
  node !== undefined && ts.isStringLiteralLike(node) ? node.text : undefined

/** The words of a name: `nodeIdOf` and `node-id-of` are node, id, of. */
export const wordsOf = (name: string): string[] =>
  name
    .replace(/([a-z0-9])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .split(/[\s_$-]+/)
    .filter(word => word !== '')
