/**
 * Gives every package the version of the root's package.json, and the same in what they depend on of each other.
 * `npm version` runs it, so a release changes one number.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PACKAGE_FOLDERS } from './workspaces.ts'

const root = join(import.meta.dirname, '..')

/** A package.json or package-lock.json, with a new version of the packages of this repository. Keeps its layout. */
export function withVersion(text: string, version: string): string {
  const pinned = text.replace(/("@hivemind\/[a-z-]+": ")\d[^"]*"/g, `$1${version}"`)
  // In the lock file a version belongs to us if it follows the name of one of our packages.
  return pinned.replace(/("name": "(?:hivemind|@hivemind\/[a-z-]+)",\s*"version": ")[^"]*"/g, `$1${version}"`)
}

/** The files that name our version. */
export const versionedFiles = (): readonly string[] => [
  'package.json',
  'package-lock.json',
  ...PACKAGE_FOLDERS.map(folder => `${folder}/package.json`)
]

if (import.meta.main) {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }
  for (const file of versionedFiles()) {
    const text = readFileSync(join(root, file), 'utf8')
    writeFileSync(join(root, file), withVersion(text, version))
  }
}
