/**
 * Keeps the shipped roles and the core apart: the agent and the command line name no role, a role's process does not
 * load the role's client, and a client loads nothing before one of its parts is used.
 *
 * Pure.
 */
import { posix } from 'node:path'
import ts from '@typescript/typescript6'
import { importsOf, lineOf, type Problem, type Source, walk } from '../source.ts'

const CORE_FILE = /^packages\/(node\/agent|node\/cli|sdk\/command)\/src\/(?!generated\/)/
const PROCESS_FILE = /^packages\/roles\/[^/]+\/src\/(?!client\/)/
const CLIENT_INDEX = /^packages\/roles\/[^/]+\/src\/client\/index\.ts$/
const CLIENT_MODULE = /^packages\/roles\/[^/]+\/src\/client\/|^@hivemind\/role-[^/]+\/(\w+-)?client$/

/** The constants in which `@hivemind/contracts` has names of roles. */
const NAME_CONSTANTS = ['DEPLOYER', 'BACKUP_ROLE']

/** Places where the name of a role is a word with another meaning. */
const HOMONYMS: ReadonlyArray<{ readonly files: RegExp; readonly words: readonly string[] }> = [
  // First words of commands, which the help arranges.
  { files: /\/cli\/src\/.*menu\.ts$/, words: ['dns', 'fleet'] },
  // The group of facts that describes a machine.
  { files: /\/agent\/src\/.*facts/, words: ['host'] },
  // A type of subject alternative name in X.509.
  { files: /\/agent\/src\/.*certificate\.ts$/, words: ['dns'] }
]

/** @param roles - names of the shipped roles */
export function roleClientProblems({ path, tree }: Source, roles: readonly string[]): Problem[] {
  if (tree === undefined) return []
  const report = (nodes: readonly ts.Node[], reason: string): Problem[] =>
    nodes.map(node => ({ path, line: lineOf(tree, node), reason }))
  if (CORE_FILE.test(path)) {
    const names = roles.filter(role => !HOMONYMS.some(({ files, words }) => files.test(path) && words.includes(role)))
    return report(roleMentions(tree, names), "this names a role: move it into the role's client or the catalogue")
  }
  if (PROCESS_FILE.test(path)) return report(clientImports(path, tree), "a role's process must not load its client")
  if (CLIENT_INDEX.test(path))
    return report(tree.statements.filter(isEagerImport), 'every command loads this file: use import() or import type')
  return []
}

/** A text counts only if it is a role's name or package as a whole, so sentences and examples in the help are free. */
function roleMentions(tree: ts.SourceFile, names: readonly string[]): ts.Node[] {
  const namesRole = (text: string): boolean =>
    names.includes(text.replace(/^role\//, '')) || /^@hivemind\/role-\w/.test(text)
  const found: ts.Node[] = []
  walk(tree, node => {
    const isValue = ts.isStringLiteralLike(node) && !ts.isLiteralTypeNode(node.parent)
    if (isValue && namesRole(node.text)) found.push(node)
    if (ts.isImportSpecifier(node) && NAME_CONSTANTS.includes((node.propertyName ?? node.name).text)) found.push(node)
  })
  return found
}

function clientImports(path: string, tree: ts.SourceFile): ts.Node[] {
  const resolve = (specifier: string): string =>
    specifier.startsWith('.') ? posix.join(posix.dirname(path), specifier) : specifier
  return importsOf(tree)
    .filter(({ specifier }) => CLIENT_MODULE.test(resolve(specifier)))
    .map(({ node }) => node)
}

const isEagerImport = (node: ts.Statement): boolean =>
  (ts.isImportDeclaration(node) && node.importClause?.isTypeOnly !== true) ||
  (ts.isExportDeclaration(node) && node.moduleSpecifier !== undefined && !node.isTypeOnly)
