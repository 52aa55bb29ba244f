/**
 * Checks imports between packages against package-graph.ts, and imports of third-party packages against package.json.
 *
 * Pure.
 */
import { isBuiltin } from 'node:module'
import { posix } from 'node:path'
import { workspaceAt } from '../../workspaces.ts'
import { allowedImports, MAY_DEPEND_ON } from '../package-graph.ts'
import { type Import, importsOf, isTest, lineOf, type Manifest, type Problem, type Source } from '../source.ts'

const SCOPE = '@hivemind/'

/** Forbidden and undeclared imports of one file. */
export function importProblems(source: Source, manifests: readonly Manifest[]): Problem[] {
  const { tree } = source
  if (tree === undefined) return []
  return importsOf(tree).flatMap(found => {
    const reason = found.specifier.startsWith('.')
      ? leavesPackage(source, found)
      : found.specifier.startsWith(SCOPE)
        ? forbiddenImport(source, found)
        : undeclared(source, found, manifests)
    return reason === undefined ? [] : [{ path: source.path, line: lineOf(tree, found.node), reason }]
  })
}

/** The helpers that the tests of all packages share. They import no package. */
const SHARED_BY_TESTS = ['test/rig/until.ts', 'test/rig/fixtures/text-tests.ts']

function leavesPackage({ path, packageName, folder }: Source, { specifier }: Import): string | undefined {
  if (packageName === undefined) return undefined
  const target = posix.join(posix.dirname(path), specifier)
  const stays = workspaceAt(target)?.name === packageName || (folder === 'test' && SHARED_BY_TESTS.includes(target))
  return stays ? undefined : `${specifier} is in another package; import that package by its name`
}

function forbiddenImport({ path, packageName }: Source, { specifier }: Import): string | undefined {
  if (packageName === undefined) return undefined
  const other = specifier.slice(SCOPE.length).split('/')[0] ?? ''
  if (other === packageName) return undefined
  const below = allowedImports(path)
  if (below === undefined) return `${packageName} is not in a layer of scripts/tidy/package-graph.ts`
  return below.includes(other) ? undefined : `${packageName} may not import ${other} (scripts/tidy/package-graph.ts)`
}

/** The importing package must declare a third-party package. Tests may also use the development tools of the root. */
function undeclared(source: Source, { specifier }: Import, manifests: readonly Manifest[]): string | undefined {
  if (specifier.startsWith('node:') || isBuiltin(specifier)) return undefined
  const name = specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/')
  const own = manifests.find(({ folder }) => folder === (workspaceAt(source.path)?.folder ?? ''))
  const root = manifests.find(({ folder }) => folder === '')
  // Only the bundle of the console is published, so nobody has to install its libraries.
  const published = source.folder === 'src' && !isTest(source) && source.packageName !== 'ui'
  const tools = published ? [] : [...(own?.devDependencies ?? []), ...(root?.devDependencies ?? [])]
  if (own?.dependencies.includes(name) || tools.includes(name)) return undefined
  return `${name} is not declared in ${posix.join(own?.folder ?? '', 'package.json')}`
}

/** Dependencies in a package.json that are forbidden or unused. */
export function manifestProblems(manifest: Manifest, sources: readonly Source[]): Problem[] {
  const packageName = workspaceAt(manifest.folder)?.name
  if (packageName === undefined) return []
  const path = `${manifest.folder}/package.json`
  const texts = sources.filter(source => source.packageName === packageName && !isTest(source)).map(({ text }) => text)
  const allowed = [...(allowedImports(path) ?? []), ...(MAY_DEPEND_ON[packageName] ?? [])]
  return manifest.dependencies.flatMap(name => {
    const other = name.startsWith(SCOPE) ? name.slice(SCOPE.length) : undefined
    if (other !== undefined && !allowed.includes(other)) {
      return [{ path, line: 0, reason: `${packageName} may not depend on ${other} (scripts/tidy/package-graph.ts)` }]
    }
    if (other !== undefined && MAY_DEPEND_ON[packageName]?.includes(other) === true) return []
    if (texts.some(text => text.includes(`'${name}'`) || text.includes(`'${name}/`))) return []
    return [{ path, line: 0, reason: `${name} is listed but not used` }]
  })
}
