/**
 * Finds import cycles within a package. Pure.
 *
 * In a cycle of files, the order in which modules load would decide what is defined. `import type` is erased and does
 * not count there; neither does `import()`, which runs later. In a cycle of folders, a reader cannot understand either
 * folder before the other, so every kind of import counts.
 */
import { posix } from 'node:path'
import ts from '@typescript/typescript6'
import { importsOf, lineOf, type Problem, type Source } from '../source.ts'

interface Edge {
  readonly from: string
  readonly to: string
  readonly line: number
}

/** One problem for each group of files that import one another, with the shortest cycle in it. */
export function importCycles(sources: readonly Source[]): Problem[] {
  const files = new Set(sources.map(({ path }) => path))
  const edges = new Map(sources.map(source => [source.path, runtimeImports(source).filter(({ to }) => files.has(to))]))
  return cyclicGroups(edges).map(group => {
    const cycle = shortestCycle(edges, group)
    const names = [...cycle, ...cycle.slice(0, 1)].map(({ from }) => from)
    const [path = '', ...others] = names
    const route = [path, ...others].map(name => posix.relative(posix.dirname(path), name)).join(' → ')
    const size = group.size > cycle.length ? ` (${group.size} files import one another)` : ''
    return { path, line: cycle[0]?.line ?? 0, reason: `import cycle: ${route}${size}` }
  })
}

/**
 * One problem for each group of source folders that import one another, directly or through files beside them. A
 * single subfolder may both use the files beside it and be used by them, since it is a part of their folder.
 */
export function folderCycles(sources: readonly Source[]): Problem[] {
  const edges = Map.groupBy(
    sources.filter(({ folder }) => folder === 'src').flatMap(siblingImports),
    ({ from }) => from
  )
  return cyclicGroups(edges).flatMap(group => {
    const [path = '', ...others] = [...group].filter(entry => posix.extname(entry) === '').sort()
    const reason = `import cycle with the folders ${others.map(other => posix.basename(other)).join(', ')}`
    return others.length === 0 ? [] : [{ path, line: 0, reason }]
  })
}

/** Each relative import, as an edge between two entries of the deepest folder that contains both files. */
function siblingImports({ path, tree }: Source): Edge[] {
  if (tree === undefined) return []
  return importsOf(tree)
    .filter(({ specifier }) => specifier.startsWith('.'))
    .map(({ specifier, node }) => {
      const from = path.split('/')
      const to = posix.join(posix.dirname(path), specifier).split('/')
      const depth = from.findIndex((part, index) => part !== to[index]) + 1
      return { from: from.slice(0, depth).join('/'), to: to.slice(0, depth).join('/'), line: lineOf(tree, node) }
    })
}

function runtimeImports({ path, tree }: Source): Edge[] {
  if (tree === undefined) return []
  return tree.statements.flatMap(statement => {
    const isImport = ts.isImportDeclaration(statement) && statement.importClause?.isTypeOnly !== true
    const isExport = ts.isExportDeclaration(statement) && !statement.isTypeOnly
    if (!isImport && !isExport) return []
    const { moduleSpecifier } = statement
    if (moduleSpecifier === undefined || !ts.isStringLiteral(moduleSpecifier)) return []
    if (!moduleSpecifier.text.startsWith('.')) return []
    return [{ from: path, to: posix.join(posix.dirname(path), moduleSpecifier.text), line: lineOf(tree, statement) }]
  })
}

type Edges = ReadonlyMap<string, readonly Edge[]>

/** Strongly connected components with more than one file, and files that import themselves (Tarjan 1972). */
function cyclicGroups(edges: Edges): ReadonlyArray<ReadonlySet<string>> {
  const order = new Map<string, number>()
  const lowest = new Map<string, number>()
  const stack: string[] = []
  const groups: Array<ReadonlySet<string>> = []
  const visit = (path: string): number => {
    const at = order.size
    order.set(path, at)
    lowest.set(path, at)
    stack.push(path)
    for (const { to } of edges.get(path) ?? []) {
      const reached = order.has(to) ? (stack.includes(to) ? (order.get(to) ?? at) : at) : visit(to)
      lowest.set(path, Math.min(lowest.get(path) ?? at, reached))
    }
    const low = lowest.get(path) ?? at
    if (low === at) {
      const group = new Set(stack.splice(stack.indexOf(path)))
      if (group.size > 1 || edges.get(path)?.some(({ to }) => to === path) === true) groups.push(group)
    }
    return low
  }
  for (const path of edges.keys()) if (!order.has(path)) visit(path)
  return groups
}

/** Breadth-first search from every file of the group. */
function shortestCycle(edges: Edges, group: ReadonlySet<string>): readonly Edge[] {
  let shortest: readonly Edge[] = []
  for (const start of [...group].sort()) {
    const routes: Array<readonly Edge[]> = [[]]
    const seen = new Set<string>()
    for (let route = routes.shift(); route !== undefined; route = routes.shift()) {
      const last = route.at(-1)?.to ?? start
      if (route.length > 0 && last === start) {
        if (shortest.length === 0 || route.length < shortest.length) shortest = route
        break
      }
      if (seen.has(last)) continue
      seen.add(last)
      for (const edge of edges.get(last) ?? []) if (group.has(edge.to)) routes.push([...route, edge])
    }
  }
  return shortest
}
