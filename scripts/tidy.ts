/**
 * `npm run tidy`: checks rules of this repository that Biome and TypeScript do not know. Each problem has a file, a
 * line and a reason. Paths restrict the output.
 *
 * Reads the repository.
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { readRepository } from './tidy/repository.ts'
import { tidy } from './tidy/tidy.ts'

const root = join(import.meta.dirname, '..')
const { positionals } = parseArgs({ allowPositionals: true })
const chosen = ({ path }: { readonly path: string }): boolean =>
  positionals.length === 0 || positionals.some(start => path.startsWith(start))

const problems = tidy(readRepository(root)).filter(chosen)
for (const { path, line, reason } of problems) console.error(`${path}${line > 0 ? `:${line}` : ''}: ${reason}`)
console.error(problems.length === 0 ? 'tidy' : `${problems.length} problems`)
process.exitCode = problems.length > 0 ? 1 : 0
