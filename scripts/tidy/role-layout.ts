/**
 * Checks that all shipped roles have the same inner layout (packages/README.md, "Add a shipped role").
 *
 * Pure.
 */
import { posix } from 'node:path'
import type { ShippedRole } from '@hivemind/catalogue'
import ts from '@typescript/typescript6'
import { lineOf, type Problem, type Source, walk } from './source.ts'

type Role = Pick<ShippedRole, 'name' | 'module' | 'companion'> & { readonly settings: readonly unknown[] }

export function roleLayoutProblems(sources: readonly Source[], roles: readonly Role[]): Problem[] {
  const code = sources.filter(
    ({ packageName, folder }) => packageName?.startsWith('role-') === true && folder === 'src'
  )
  const paths = new Set(sources.map(({ path }) => path))
  const folders = roles.map(role => folderOf(role, roles))
  return [
    ...roles
      .flatMap(role => neededFiles(role, folderOf(role, roles)))
      .filter(path => !paths.has(path))
      .map(path => ({ path, line: 0, reason: 'every shipped role has this file' })),
    ...code.flatMap(source =>
      fileProblems(
        source,
        folders.find(folder => source.path.startsWith(`${folder}/`))
      )
    )
  ]
}

const packageFolder = (module: string): string => module.replace(/^@hivemind\/role-([^/]+).*/, 'packages/roles/$1')

/** A package with two roles has a folder for each. */
function folderOf({ name, module, companion }: Role, roles: readonly Role[]): string {
  const src = `${packageFolder(module)}/src`
  return companion !== undefined || roles.some(other => other.companion === name) ? `${src}/${name}` : src
}

/** A role without settings reads nothing from the log either, so it has neither `config.ts` nor `view.ts`. */
const neededFiles = ({ module, settings }: Role, folder: string): string[] => [
  `${packageFolder(module)}/README.md`,
  `${folder}/index.ts`,
  ...(settings.length === 0 ? [] : [`${folder}/config.ts`, `${folder}/view.ts`])
]

/** @param folder - of its role; undefined for what two roles share */
function fileProblems({ path, tree }: Source, folder: string | undefined): Problem[] {
  if (tree === undefined || posix.basename(path).startsWith('lab-')) return []
  const name = folder === undefined ? '' : path.slice(folder.length + 1)
  const found: Problem[] = []
  const report = (node: ts.Node, reason: string): void => {
    found.push({ path, line: lineOf(tree, node), reason })
  }
  for (const node of tree.statements) {
    if (ts.isVariableStatement(node) && (node.declarationList.flags & ts.NodeFlags.Const) === 0)
      report(node, 'state belongs to the holder, not to a variable of the module')
    if (name === 'index.ts' && (ts.isFunctionDeclaration(node) || ts.isClassDeclaration(node)))
      report(node, 'index.ts has defineRole and nothing else')
  }
  walk(tree, node => {
    const called = ts.isCallExpression(node) ? node.expression.getText(tree) : ''
    if (called === 'defineRole' && name !== 'index.ts') report(node, 'defineRole belongs in the index.ts of its role')
    if (called === 'defineAsk' && !/^commands(\.ts$|\/)/.test(name))
      report(node, 'asks belong in commands.ts or commands/ of their role')
  })
  return found
}
