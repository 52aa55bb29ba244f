/**
 * Reports names of files and declarations that glossary.ts lists as old.
 *
 * Only declarations count, so a name is reported in the package that owns it. Pure.
 */
import ts from '@typescript/typescript6'
import { workspaceAt } from '../workspaces.ts'
import { GLOSSARY } from './glossary.ts'
import { lineOf, type Problem, type Source, walk, wordsOf } from './source.ts'

interface OldName {
  readonly words: readonly string[]
  readonly better: string
}

type Glossary = typeof GLOSSARY

export function oldNameProblems({ path, packageName, tree }: Source, glossary: Glossary = GLOSSARY): Problem[] {
  const place = packageName ?? path.split('/')[0] ?? ''
  const names = oldNamesOf(place, glossary)
  if (names.length === 0) return []
  const where = workspaceAt(path)?.folder ?? place
  const problem = (name: string, line: number): Problem[] => {
    const found = names.find(({ words }) => contains(wordsOf(name), words))
    if (found === undefined) return []
    const old = `\`${found.words.join('-')}\``
    const inName = found.words.join('') === name.toLowerCase() ? '' : ` (in \`${name}\`)`
    return [{ path, line, reason: `${old}${inName} in ${where}: use ${found.better}` }]
  }
  const problems = path
    .split('/')
    .slice(1)
    .flatMap(part => problem(part.split('.')[0] ?? '', 0))
  if (tree === undefined) return problems
  walk(tree, node => {
    if (isDeclaredName(node)) problems.push(...problem(node.text, lineOf(tree, node)))
  })
  return problems
}

const oldNamesOf = (place: string, glossary: Glossary): readonly OldName[] =>
  Object.entries(glossary)
    .filter(([places]) => places.split(', ').includes(place))
    .flatMap(([, entries]) => Object.entries(entries))
    .flatMap(([names, better]) => names.split(', ').map(name => ({ words: name.split('-'), better })))

const contains = (words: readonly string[], part: readonly string[]): boolean =>
  words.some((_, at) => part.every((word, offset) => words[at + offset] === word))

/** A declared variable, parameter, function, type, field or method. */
function isDeclaredName(node: ts.Node): node is ts.Identifier {
  if (!ts.isIdentifier(node)) return false
  const { parent } = node
  if (ts.isBindingElement(parent)) {
    const isRenamed = parent.propertyName !== undefined || ts.isArrayBindingPattern(parent.parent)
    return parent.name === node && isRenamed
  }
  const declares =
    ts.isVariableDeclaration(parent) ||
    ts.isParameter(parent) ||
    ts.isFunctionDeclaration(parent) ||
    ts.isClassDeclaration(parent) ||
    ts.isInterfaceDeclaration(parent) ||
    ts.isTypeAliasDeclaration(parent) ||
    ts.isPropertySignature(parent) ||
    ts.isPropertyDeclaration(parent) ||
    ts.isMethodSignature(parent) ||
    ts.isMethodDeclaration(parent)
  return declares && parent.name === node
}
