/**
 * Releases up to 0.1.2 had every page of the manual directly in `docs`. A redirect is a one-line page at such a path,
 * which links to the page in its folder. `docs/errors.md` needs none: every error names it, so it stays. Pure.
 */
import { posix } from 'node:path'

/** The programs and units of these releases name the following pages, so the repository has their redirects too. */
const PRINTED = [
  'backups', 'checking', 'compose', 'guest-data', 'install', 'monitoring', 'operations', 'recovery', 'traffic', 'vms',
  'wal-format'
]

/** Pages that were renamed, or joined with another. */
const MOVED: Readonly<Record<string, string>> = {
  autoscaling: 'how-to/grow-a-web-service.md',
  capacity: 'how-to/machine-pools.md',
  fleet: 'how-to/machine-pools.md',
  operations: 'README.md',
  'rate-limits': 'how-to/route-access.md',
  scaling: 'concepts/scaling-decisions.md',
  'wildcard-certificates': 'how-to/https.md'
}

/** Where two folders have a page of one name, the redirect leads to the later one. */
const FOLDERS = ['internals', 'reference', 'concepts', 'how-to', 'start']

type Redirect = readonly [path: string, text: string]

/** The redirects of the Debian package, which installed the whole manual. @param paths - of all pages, from the root */
export function installedRedirects (paths: readonly string[]): Redirect[] {
  const pages = FOLDERS.flatMap(folder =>
    paths.filter(path => path.startsWith(`docs/${folder}/`) && path.endsWith('.md')))
  const targets = new Map([
    ...pages.map(path => [posix.basename(path, '.md'), posix.relative('docs', path)] as const),
    ...Object.entries(MOVED)
  ])
  return [...targets].map(([name, target]) => [`docs/${name}.md`, `This page is at [${target}](${target}).\n`])
}

export const printedRedirects = (paths: readonly string[]): Redirect[] =>
  installedRedirects(paths).filter(([path]) => PRINTED.includes(posix.basename(path, '.md')))
