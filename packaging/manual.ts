/** Collects the manual that the Debian package installs. Reads the repository. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { localLinks } from '../scripts/docs/page-checks.ts'
import { installedRedirects } from '../scripts/docs/redirects.ts'

/** The manual, its redirects, and every page beside the code that a link leads to, by their paths from the root. */
export function installedManual(root: string): Map<string, Buffer> {
  const read = (path: string): Buffer => readFileSync(join(root, path))
  const manual = globSync('docs/**/*.{md,png}', { cwd: root })
  const files = new Map(['README.md', 'CHANGELOG.md', ...manual].map(path => [path, read(path)]))
  for (const [path, text] of installedRedirects(manual)) files.set(path, Buffer.from(text))
  // The loop also visits the pages that it adds.
  for (const [path, content] of files) {
    const links = path.endsWith('.md') ? localLinks(path, content.toString()) : []
    for (const { target } of links) if (target.endsWith('.md') && !files.has(target)) files.set(target, read(target))
  }
  return files
}
