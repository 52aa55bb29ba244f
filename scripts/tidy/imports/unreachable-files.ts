/**
 * Finds files that are never used: sources that no entry of their package reaches, test files that no `*.test.ts`
 * reaches.
 *
 * Imports count, and so do strings with the path of a file, as for workers and child processes. Pure.
 */
import { posix } from 'node:path'
import ts from '@typescript/typescript6'
import { workspaceAt } from '../../workspaces.ts'
import { isTest, type Manifest, type Problem, type Source, walk } from '../source.ts'

/** @param started - files that are started from outside: by npm scripts, as examples or as benchmarks */
export function unreachableFiles(
  sources: readonly Source[],
  manifests: readonly Manifest[],
  started: readonly string[]
): Problem[] {
  const code = sources.filter(({ path }) => /\.([cm]?js|tsx?)$/.test(path))
  const files = new Map(code.map(source => [source.path, source]))
  const fromEntries = reachableFrom([...manifests.flatMap(({ entries }) => entries), ...started], files)
  const tests = code.filter(source => isTest(source) && source.path.endsWith('.test.ts')).map(({ path }) => path)
  const fromTests = reachableFrom(tests, files)
  return code.flatMap(source => {
    if (fromEntries.has(source.path) || (isTest(source) && fromTests.has(source.path))) return []
    const reason = isTest(source) ? 'no *.test.ts uses this file' : 'no entry of the package uses this file'
    return [{ path: source.path, line: 0, reason }]
  })
}

function reachableFrom(entries: readonly string[], files: ReadonlyMap<string, Source>): Set<string> {
  const reached = new Set<string>()
  const waiting = entries.flatMap(path => asWritten(path, files))
  for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
    const source = files.get(path)
    if (source === undefined || reached.has(path)) continue
    reached.add(path)
    for (const text of mentions(source)) {
      const target = text.startsWith('.') ? posix.join(posix.dirname(path), text) : posix.join(packageOf(path), text)
      waiting.push(...asWritten(target, files))
    }
  }
  return reached
}

const packageOf = (path: string): string => workspaceAt(path)?.folder ?? ''

/** Files that a path can mean: itself, or the source of a build result. */
function asWritten(path: string, files: ReadonlyMap<string, Source>): string[] {
  const built = path.replace('/dist/', '/src/').replace(/\.js$/, '.ts')
  return [path, built, path.replace(/\.js$/, '.ts')].filter((one, at, all) => files.has(one) && all.indexOf(one) === at)
}

/** Strings that look like the path of a source file. A program in `bin/` may omit `src` and the extension. */
function mentions({ text, tree }: Source): string[] {
  const found: string[] = []
  if (tree !== undefined) {
    walk(tree, node => {
      if (ts.isStringLiteralLike(node) && /\.[cm]?[jt]sx?$/.test(node.text)) found.push(node.text)
    })
    return found
  }
  const words = [...text.matchAll(/['"]([^'"\n]+)['"]/g)].map(match => match[1] ?? '')
  return words.flatMap(word => (/\.[cm]?[jt]s$/.test(word) ? [word] : [`src/${word}.ts`]))
}
