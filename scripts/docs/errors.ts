/** Makes docs/errors.md from the errors.ts of each package, and checks error codes. */
import type { ErrorDefinition } from '@hivemind/base'
import { page, table } from './markdown.ts'
import { linkProblems } from './page-checks.ts'

/** The table in a package's `src/errors.ts`. */
export interface ErrorTable {
  readonly packageName: string
  readonly errors: Readonly<Record<string, ErrorDefinition>>
}

const INTRODUCTION = `# Errors

<!-- Made by \`npm run docs -- --fix\` from packages/*/*/src/errors.ts; edit there. -->

Each error has a stable code, a message with what was found and expected, and a hint what to do next. The last columns
say:

- **exit** and **HTTP**: the exit code of a command, and the status of an API response
- **changed**: whether anything was changed: \`no\`, or \`unknown\` if the outcome could not be determined
- **retry**: whether the same request can succeed later without any other change`

/** The whole page. Each row has an anchor, because error messages link to `docs/errors.md#hive_some_code`. */
export function errorsPage(tables: readonly ErrorTable[]): string {
  const rows = tables
    .flatMap(({ errors }) => Object.entries(errors))
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([code, { about, hint, exit, status, changed, retry }]) => [
      `<a id="${code.toLowerCase()}"></a>${code}`,
      `${about} ${hint}`,
      `${exit}`,
      `${status}`,
      changed,
      retry
    ])
  return page(INTRODUCTION, table(['code', 'meaning and remedy', 'exit', 'HTTP', 'changed', 'retry'], rows))
}

/** Codes without a row in the page, and codes that two packages define. */
export function errorsProblems(tables: readonly ErrorTable[], text: string): string[] {
  const owners = new Map<string, string[]>()
  for (const { packageName, errors } of tables) {
    for (const code of Object.keys(errors)) owners.set(code, [...(owners.get(code) ?? []), packageName])
  }
  const pages = new Map([
    ['docs/errors.md', text],
    ['an error message', [...owners.keys()].map(code => `[${code}](docs/errors.md#${code.toLowerCase()})`).join('\n')]
  ])
  const shared = [...owners].filter(([, packages]) => packages.length > 1)
  return [
    ...linkProblems(pages, path => pages.has(path)).filter(problem => problem.startsWith('an error message')),
    ...shared.map(([code, packages]) => `${code} is defined by ${packages.join(' and ')}`)
  ]
}

/** Codes that a source mentions but no package defines, and codes that no source raises. */
export function codeProblems(tables: readonly ErrorTable[], texts: ReadonlyMap<string, string>): string[] {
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
