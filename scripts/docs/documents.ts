/**
 * Collects what the document checks compare: pages, tables of errors, dependencies and generated pages.
 *
 * Reads the repository, loads each package's errors.ts, and runs the program that makes docs/reference/cli.md.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { ShippedRole } from '@hivemind/catalogue'
import { PAGE, updatePage } from '../mutants/page.ts'
import { MUTANTS } from '../mutants/planted/all-mutants.ts'
import { readRepository } from '../tidy/repository.ts'
import { isTest, type Source } from '../tidy/source.ts'
import { workspaceAt } from '../workspaces.ts'
import { apiPage } from './api-page.ts'
import { readProblemTypes } from './code/problem-table.ts'
import { warningsPage } from './code/warnings-page.ts'
import { COMPOSE_PAGE, withDockerDifferences } from './docker-page.ts'
import { type ErrorTable, errorsPage } from './errors.ts'
import { EVENTS_PAGE, eventsPage } from './events-page.ts'
import { metricsPage } from './metrics-page.ts'
import type { Pages } from './page-checks.ts'
import { problemsPage } from './problems-page.ts'
import { kindsPage, rolesPage } from './role-pages.ts'

export interface Documents {
  readonly root: string
  readonly pages: Pages
  readonly tables: readonly ErrorTable[]
  /** Sources that may throw errors, by path. */
  readonly texts: ReadonlyMap<string, string>
  /** Names of the scripts in package.json. */
  readonly scripts: readonly string[]
  /** All files of the repository. */
  readonly paths: readonly string[]
  /** Third-party packages in any package.json. */
  readonly dependencies: readonly string[]
}

export async function readDocuments(root: string): Promise<Documents> {
  const { sources, manifests, paths } = readRepository(root)
  const code = sources.filter(
    source => source.packageName !== undefined && !isTest(source) && /\.(ts|js)$/.test(source.path)
  )
  const rootManifest = JSON.parse(sources.find(({ path }) => path === 'package.json')?.text ?? '{}') as PackageJson
  return {
    root,
    pages: new Map(sources.filter(({ path }) => path.endsWith('.md')).map(({ path, text }) => [path, text])),
    tables: await Promise.all(code.filter(isTable).map(({ path }) => loadTable(root, path))),
    texts: new Map(code.map(({ path, text }) => [path, text])),
    scripts: Object.keys(rootManifest.scripts ?? {}),
    paths,
    dependencies: manifests
      .flatMap(({ dependencies, devDependencies }) => [...dependencies, ...devDependencies])
      .filter(name => !name.startsWith('@hivemind/'))
  }
}

interface PackageJson {
  readonly scripts?: Readonly<Record<string, string>>
}

const isTable = ({ path }: Source): boolean => /^packages\/[^/]+\/[^/]+\/src\/errors\.ts$/.test(path)

async function loadTable(root: string, path: string): Promise<ErrorTable> {
  const { errors } = (await import(pathToFileURL(join(root, path)).href)) as Pick<ErrorTable, 'errors'>
  return { packageName: workspaceAt(path)?.name ?? path, errors }
}

/** A generated page, or why it could not be generated. */
export type GeneratedPage =
  { readonly type: 'page'; readonly text: string } | { readonly type: 'failure'; readonly reason: string }

/** Generated pages by path. */
export async function generatedPages(
  { root, tables, pages, paths }: Documents,
  roles: readonly ShippedRole[]
): Promise<Map<string, GeneratedPage>> {
  const made = new Map<string, GeneratedPage>([
    ['docs/errors.md', { type: 'page', text: errorsPage(tables) }],
    ['docs/reference/role-settings.md', { type: 'page', text: rolesPage(roles) }],
    ['docs/reference/kinds.md', { type: 'page', text: kindsPage(roles) }],
    ['docs/reference/problems.md', { type: 'page', text: problemsPage(roles, await readProblemTypes(roles)) }],
    ['docs/reference/warnings.md', { type: 'page', text: await warningsPage(root, paths) }],
    ['docs/reference/metrics.md', { type: 'page', text: await metricsPage() }],
    ['docs/reference/api.md', { type: 'page', text: apiPage() }],
    [COMPOSE_PAGE, { type: 'page', text: withDockerDifferences(pages.get(COMPOSE_PAGE) ?? '') }],
    [EVENTS_PAGE, { type: 'page', text: eventsPage(root, pages.get(EVENTS_PAGE) ?? '') }],
    [PAGE, { type: 'page', text: updatePage(pages.get(PAGE) ?? '', MUTANTS, []) }]
  ])
  const cli = join('packages', 'node', 'cli', 'src', 'program', 'docs.ts')
  if (existsSync(join(root, cli))) made.set('docs/reference/cli.md', printed(root, cli))
  return made
}

function printed(root: string, program: string): GeneratedPage {
  const options = { cwd: root, encoding: 'utf8' } as const
  const { status, stdout, stderr } = spawnSync(process.execPath, ['--conditions=hivemind-src', program], options)
  if (status === 0) return { type: 'page', text: stdout }
  const sentence = stderr.split('\n').find(line => /Error\b.*:/.test(line)) ?? `exit code ${status}`
  return { type: 'failure', reason: `${program} failed: ${sentence}` }
}
