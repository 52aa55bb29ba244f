/**
 * Runs all checks of the documents.
 *
 * Pure, but for looking whether the target of a link exists.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { ShippedRole } from '@hivemind/catalogue'
import type { Documents, GeneratedPage } from './documents.ts'
import { codeProblems, errorsProblems } from './errors.ts'
import { metricProblems } from './metrics-page.ts'
import {
  changelogProblems,
  dependencyProblems,
  linkProblems,
  type Pages,
  pathProblems,
  readmeProblems,
  scriptProblems
} from './page-checks.ts'
import { portProblems } from './ports.ts'

/** What is wrong, one sentence each; empty when code and documents agree. */
export function checkDocuments(
  documents: Documents,
  made: ReadonlyMap<string, GeneratedPage>,
  roles: readonly ShippedRole[]
): string[] {
  const { root, pages, tables, texts, scripts, dependencies, paths } = documents
  return [
    ...errorsProblems(tables, pages.get('docs/errors.md') ?? ''),
    ...codeProblems(tables, texts),
    ...[...made].flatMap(([path, one]) => madeProblems(path, one, pages.get(path))),
    ...metricProblems(texts, pages.get('docs/reference/metrics.md') ?? ''),
    ...portProblems(texts, roles, pages.get('docs/reference/ports.md') ?? ''),
    ...dependencyProblems(dependencies, pages.get('docs/internals/dependencies.md') ?? ''),
    ...linkProblems(pages, path => existsSync(join(root, path))),
    ...scriptProblems(pages, scripts),
    ...changelogProblems(pages.get('CHANGELOG.md') ?? ''),
    ...readmeProblems(pages.get('README.md') ?? ''),
    ...pathProblems(withoutHistory(pages), paths)
  ]
}

function madeProblems(path: string, made: GeneratedPage, page: string | undefined): string[] {
  if (made.type === 'failure') return [`${path} cannot be generated: ${made.reason}`]
  return made.text === page ? [] : [`${path} is outdated: run npm run docs -- --fix`]
}

/** A change log names files of earlier versions. */
const withoutHistory = (pages: Pages): Pages => new Map([...pages].filter(([path]) => path !== 'CHANGELOG.md'))
