/** Collects the manual that the tarball and the Debian package install. Reads the repository. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { localLinks } from '../scripts/docs/page-checks.ts'

/** The manual, the examples, and every other page that a link leads to, by their paths from the root. */
export function installedManual(root: string): Map<string, Buffer> {
  const read = (path: string): Buffer => readFileSync(join(root, path))
  const manual = globSync('docs/**/*.{md,png}', { cwd: root })
  // Somebody may have tried an example in this checkout.
  const exclude = ['**/node_modules', '**/package-lock.json']
  const examples = globSync('examples/**/*.{md,ts,json,ndjson,txt}', { cwd: root, exclude })
  const files = new Map(['README.md', 'CHANGELOG.md', ...manual, ...examples].map(path => [path, read(path)]))
  // The loop also visits the pages that it adds.
  for (const [path, content] of files) {
    const links = path.endsWith('.md') ? localLinks(path, content.toString()) : []
    for (const { target } of links) if (target.endsWith('.md') && !files.has(target)) files.set(target, read(target))
  }
  return files
}
