/**
 * `npm run docs`: checks that documents and code agree; --fix writes the catalogue and the generated pages.
 *
 * Reads the repository; writes only with --fix.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { checkDocuments } from './docs/checks.ts'
import { catalogueFiles, clientFiles, readShippedRoles } from './docs/code/catalogue.ts'
import { commandTable } from './docs/code/command-table.ts'
import { problemTable, readProblemTypes } from './docs/code/problem-table.ts'
import { routeTables } from './docs/code/route-tables.ts'
import { generatedPages, readDocuments } from './docs/documents.ts'

const root = join(import.meta.dirname, '..')
const { values } = parseArgs({ options: { fix: { type: 'boolean', default: false } } })

const roles = await readShippedRoles(root)
const catalogue = new Map([
  ...catalogueFiles(roles),
  ...clientFiles(root),
  commandTable(root),
  problemTable(await readProblemTypes(roles))
])
const textOf = (path: string): string => (existsSync(join(root, path)) ? readFileSync(join(root, path), 'utf8') : '')
const outdated = (): Array<[string, string]> => [...catalogue].filter(([path, text]) => textOf(path) !== text)

function writeOutdated(): void {
  if (values.fix) for (const [path, text] of outdated()) writeFileSync(join(root, path), text)
}

function outputOf(program: string): string {
  const path = fileURLToPath(new URL(program, import.meta.url))
  return execFileSync(process.execPath, ['--conditions=hivemind-src', path], { encoding: 'utf8' })
}

writeOutdated()
catalogue.set('packages/sdk/catalogue/src/generated/command-rights.ts', outputOf('./docs/code/permission-table.ts'))
catalogue.set('packages/node/cli/src/generated/summaries.ts', outputOf('./docs/code/summary-table.ts'))
writeOutdated()
if (values.fix) {
  for (const [path, made] of await generatedPages(await readDocuments(root), roles)) {
    if (made.type === 'page') writeFileSync(join(root, path), made.text)
  }
}
const documents = await readDocuments(root)
const problems = [
  ...outdated().map(([path]) => `${path} is outdated: run npm run docs -- --fix`),
  ...[...(await routeTables(root))]
    .filter(([path, text]) => textOf(path) !== text)
    .map(([path]) => `${path} is outdated: run npm run generate`),
  ...checkDocuments(documents, await generatedPages(documents, roles), roles)
]
for (const problem of problems) console.error(problem)
console.error(problems.length === 0 ? 'documents and code agree' : `${problems.length} problems`)
process.exitCode = problems.length > 0 ? 1 : 0
