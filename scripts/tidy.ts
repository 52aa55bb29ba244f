/**
 * `npm run tidy`: checks rules of this repository that Biome and TypeScript do not know. Each problem has a file, a
 * line and a reason.
 *
 * --fix wraps wide lines and corrects the layout. Paths restrict the output. Reads the repository; writes only with
 * --fix.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { fixLayout } from './tidy/layout.ts'
import { wrapLines } from './tidy/line-wrapping.ts'
import { readRepository } from './tidy/repository.ts'
import { source } from './tidy/source.ts'
import { tidy } from './tidy/tidy.ts'

const root = join(import.meta.dirname, '..')
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { fix: { type: 'boolean', default: false } }
})
const chosen = ({ path }: { readonly path: string }): boolean =>
  positionals.length === 0 || positionals.some(start => path.startsWith(start))

function fix (): void {
  for (const one of readRepository(root).sources.filter(chosen)) {
    const text = fixLayout(source(one.path, wrapLines(one)))
    if (one.tree !== undefined && text !== one.text) writeFileSync(join(root, one.path), text)
  }
}

if (values.fix) fix()
const problems = tidy(readRepository(root)).filter(chosen)
for (const { path, line, reason } of problems) console.error(`${path}${line > 0 ? `:${line}` : ''}: ${reason}`)
console.error(problems.length === 0 ? 'tidy' : `${problems.length} problems`)
process.exitCode = problems.length > 0 ? 1 : 0
