/** Makes docs/errors.md from the errors.ts of each package, and checks error codes. */
import type { ErrorDefinition } from '@hivemind/base'
import { linkProblems } from './page-checks.ts'

/** The table in a package's `src/errors.ts`. */
export interface ErrorTable {
  readonly packageName: string
  readonly errors: Readonly<Record<string, ErrorDefinition>>
}

const INTRODUCTION = `# Errors

<!-- Made by \`npm run docs -- --fix\` from packages/*/*/src/errors.ts; edit there. -->

Each error has a stable code, a message with what was found and expected, and a hint what to do next. The last line of
each section says:

- the exit code of a command, and the HTTP status of an API response
- whether anything was changed: \`no\`, or \`unknown\` if the outcome could not be determined
- whether the same request can succeed later without any other change`

/** The whole page. Each code is a heading, because error messages link to \`docs/errors.md#hive_some_code\`. */
export function errorsPage (tables: readonly ErrorTable[]): string {
  const sections = [...tables].sort((one, other) => one.packageName < other.packageName ? -1 : 1).map(table => {
    const codes = Object.entries(table.errors).sort(([one], [other]) => one < other ? -1 : 1)
    return [`## ${table.packageName}`, ...codes.map(([code, definition]) => codeSection(code, definition))].join('\n\n')
  })
  return `${[INTRODUCTION, ...sections].join('\n\n')}\n`
}

const codeSection = (code: string, { about, hint, exit, status, changed, retry }: ErrorDefinition): string => [
  `### ${code}`, `${about} ${hint}`, `Exit code ${exit} · HTTP ${status} · changed: ${changed} · retry: ${retry}`
].join('\n\n')

/** Codes without a section in the page, and codes that two packages define. */
export function errorsProblems (tables: readonly ErrorTable[], page: string): string[] {
  const owners = new Map<string, string[]>()
  for (const { packageName, errors } of tables) {
    for (const code of Object.keys(errors)) owners.set(code, [...owners.get(code) ?? [], packageName])
  }
  const pages = new Map([
    ['docs/errors.md', page],
    ['an error message', [...owners.keys()].map(code => `[${code}](docs/errors.md#${code.toLowerCase()})`).join('\n')]
  ])
  const shared = [...owners].filter(([, packages]) => packages.length > 1)
  return [
    ...linkProblems(pages, path => pages.has(path)).filter(problem => problem.startsWith('an error message')),
    ...shared.map(([code, packages]) => `${code} is defined by ${packages.join(' and ')}`)
  ]
}

/** Codes that a source mentions but no package defines, and codes that no source raises. */
export function codeProblems (tables: readonly ErrorTable[], texts: ReadonlyMap<string, string>): string[] {
  const known = new Set(tables.flatMap(({ errors }) => Object.keys(errors)))
  const raised = new Set<string>()
  const problems: string[] = []
  for (const [path, text] of texts) {
    const codes = new Set([...text.matchAll(/\bHIVE_[A-Z]+(?:_[A-Z]+)*\b/g)].map(([code]) => code))
    for (const code of codes) {
      if (!path.endsWith('/errors.ts')) raised.add(code)
      if (!known.has(code)) problems.push(`${path} mentions ${code}, which no errors.ts defines`)
    }
  }
  const unused = [...known].filter(code => !raised.has(code))
  return [...problems, ...unused.map(code => `${code} is defined and never raised`)]
}
