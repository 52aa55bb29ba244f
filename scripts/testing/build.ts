/**
 * Builds the packages for `npm ci`, `npm start` and tests with real agents, which run the bundled programs as users do.
 *
 * Compares modification times; starts the compiler and the bundler if a source is newer than the bundle. It does not
 * check types, which would take four times as long: `test:repository` does that, for sources and tests together.
 */
import { spawnSync } from 'node:child_process'
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { folderOfPackage, PACKAGE_FOLDERS } from '../workspaces.ts'

/**
 * Build the packages if any source has changed since.
 *
 * @param root - folder of the repository
 * @throws {Error} when the build fails; it has printed the reason
 */
export function buildPackages(root: string): void {
  const bundler = join(root, 'scripts', 'bundle.ts')
  const ours = PACKAGE_FOLDERS.flatMap(folder => filesUnder(join(root, folder, 'src')))
  const sources = [bundler, join(root, 'package-lock.json'), ...ours]
  // The bundler writes this file last, so an interrupted build is repeated.
  const bundledMs = modifiedMs(join(root, folderOfPackage('cli'), 'bundle', 'main.js'))
  if (sources.every(path => modifiedMs(path) < bundledMs)) return
  const compiler = join(root, 'node_modules', 'typescript', 'bin', 'tsc')
  for (const words of [[compiler, '-b', '--noCheck'], [bundler]]) {
    const { status } = spawnSync(process.execPath, words, { cwd: root, stdio: ['ignore', 'inherit', 'inherit'] })
    if (status !== 0) throw new Error(`the build failed with exit code ${status}: node ${words.join(' ')}`)
  }
}

const modifiedMs = (path: string): number => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0

const filesUnder = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter(entry => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))

if (import.meta.main) buildPackages(join(import.meta.dirname, '..', '..'))
