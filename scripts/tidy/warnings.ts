/**
 * Keeps commands from printing a warning that no `warning-types.ts` declares. Types do most of that, because only a
 * `Warning` can be printed as one. These rules close the ways around them.
 *
 * Pure.
 */
import type { Problem, Source } from './source.ts'

const LABELLERS: readonly string[] = [
  'packages/core/base/src/conventions/warnings.ts',
  // It shows the level of a line in a role's log.
  'packages/sdk/command/src/roles/messages.ts'
]

const DECLARE = "declare the warning in the package's warning-types.ts, and make it with warningOf"
const SOURCE = /^packages\/[^/]+\/[^/]+\/src\//

const RULES: ReadonlyArray<readonly [paths: RegExp, text: RegExp, reason: string]> = [
  [SOURCE, /(['"`]|\\n) *(warning|note):/gi, `refuse this, print it without a label, or ${DECLARE}`],
  [SOURCE, /\bas (readonly )?Warning\b|\brelayedWarnings\([\s[]*['"`]/g, DECLARE],
  [/^packages\/roles\/[^/]+\/src\//, /\w\.announce\([\s.[]*['"`]/g, DECLARE],
  [
    /^packages\/roles\/[^/]+\/src\/([^/]+\/)?index\.ts$/,
    /^ +losses[(:,](?![^{]*(\{[^}]*\}[^{]*)?\): readonly DeclaredImpact\[\])/gm,
    'give the hook the return type readonly DeclaredImpact[]'
  ]
]

export function warningProblems({ path, text }: Pick<Source, 'path' | 'text'>): Problem[] {
  if (LABELLERS.includes(path)) return []
  return RULES.filter(([paths]) => paths.test(path)).flatMap(([, pattern, reason]) =>
    [...text.matchAll(pattern)].map(({ index }) => ({ path, line: text.slice(0, index).split('\n').length, reason }))
  )
}
