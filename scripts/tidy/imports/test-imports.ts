/**
 * Keeps the folders of `test/` apart: subjects and torture runs build on the rig, and no subject on another.
 *
 * Pure.
 */
import { posix } from 'node:path'
import { importsOf, lineOf, type Problem, type Source } from '../source.ts'

const RIG = 'test/rig'
const TORTURE = 'test/torture'

/** Such as `test/dns`; undefined outside `test/`. */
const folderOf = (path: string): string | undefined => /^test\/[^/]+/.exec(path)?.[0]

function reasonAgainst(own: string, target: string): string | undefined {
  if (target.startsWith('scripts/'))
    return own === RIG ? undefined : `only the rig imports scripts/; export what you need from ${RIG}/repository.ts`
  const other = folderOf(target)
  if (other === undefined || other === own || other === RIG || (other === TORTURE && own !== RIG)) return undefined
  return `${own} may not import ${other}; move what both need to ${RIG}`
}

export function testImportProblems({ path, tree }: Source): Problem[] {
  const own = folderOf(path)
  if (own === undefined || tree === undefined) return []
  return importsOf(tree)
    .filter(({ specifier }) => specifier.startsWith('.'))
    .flatMap(({ specifier, node }) => {
      const reason = reasonAgainst(own, posix.join(posix.dirname(path), specifier))
      return reason === undefined ? [] : [{ path, line: lineOf(tree, node), reason }]
    })
}
