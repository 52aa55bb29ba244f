/**
 * Keeps quick tests from using *extra* programs: those that this machine has, but `npm test` does not install.
 *
 * A folder at the front of the PATH has a failing stand-in for each. If they were only hidden, a test would be skipped,
 * or would find them in /usr/sbin. Runs dpkg-query; writes a temporary folder.
 */
import { spawnSync } from 'node:child_process'
import { chmodSync, existsSync, linkSync, mkdtempDisposableSync, readdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { missingPackages, QUICK_PACKAGES } from '../setup/debian.js'

/** No package lists these: Node may come from anywhere, and update-alternatives links the others. */
const UNLISTED_PROGRAMS = ['node', 'npm', 'npx', 'awk', 'which']

const STAND_IN = `#!/bin/sh
echo "A quick test has started \${0##*/}, which npm test does not install." \\
  "Add its package to QUICK_PACKAGES in scripts/setup/debian.js, or list the test in scripts/testing/suites.ts." >&2
exit 127
`

interface Package {
  /** With its architecture, if several may be installed. */
  readonly id: string
  /** Its own name, and those that it provides. */
  readonly names: readonly string[]
  /** Every installation of Debian has it. */
  readonly isBase: boolean
  /** The alternatives of each dependency. */
  readonly needs: ReadonlyArray<readonly string[]>
}

const queryDpkg = (...words: readonly string[]): string =>
  spawnSync('dpkg-query', words, { encoding: 'utf8', maxBuffer: Infinity }).stdout ?? ''

/** @param text - such as `libc6 (>= 2.34), perl:any | awk` */
const namesIn = (text: string): string[] => text.match(/(?<=^ *|[,|] *)[\w.+-]+/g) ?? []

function installedPackages(): Package[] {
  const fields = ['db:Status-Status', 'binary:Package', 'Provides', 'Essential', 'Priority', 'Pre-Depends', 'Depends']
  const format = fields.map(field => `\${${field}}`).join(';')
  const lines = queryDpkg('--show', `--showformat=${format}\\n`).split('\n')
  return lines
    .filter(line => line.startsWith('installed;'))
    .map(line => {
      const [, id = '', provides, essential, priority, ...dependencies] = line.split(';')
      return {
        id,
        names: namesIn(`${id},${provides}`),
        isBase: essential === 'yes' || priority === 'required',
        needs: dependencies.join().split(',').map(namesIn)
      }
    })
}

/** @returns Debian's base, the wanted packages, and all that they depend on */
function withDependencies(wanted: readonly string[], installed: readonly Package[]): Package[] {
  const providersOf = (name: string): Package[] => installed.filter(({ names }) => names.includes(name))
  const found = new Set([...installed.filter(({ isBase }) => isBase), ...wanted.flatMap(providersOf)])
  for (const { needs } of found) {
    for (const alternatives of needs) {
      // Like apt, take the first alternative unless another one is there already.
      const providers = alternatives.flatMap(providersOf)
      const chosen = providers.find(provider => found.has(provider)) ?? providers[0]
      if (chosen !== undefined) found.add(chosen)
    }
  }
  return [...found]
}

/** @returns the names of the programs on a new machine with these packages; undefined if dpkg does not know them all */
export function providedPrograms(packages: readonly string[] = QUICK_PACKAGES): ReadonlySet<string> | undefined {
  const installed = installedPackages()
  if (installed.length === 0 || missingPackages(packages).length > 0) return undefined
  // hivemind calls the programs of systemd on every machine that was booted with it.
  const init = existsSync('/run/systemd/system') ? ['systemd'] : []
  const ids = withDependencies([...packages, ...init, 'apt', 'git'], installed).map(({ id }) => id)
  const listed = queryDpkg('--listfiles', ...ids).match(/(?<=^(?:\/usr)?\/s?bin\/).+/gm) ?? []
  return new Set([...listed, ...UNLISTED_PROGRAMS])
}

/** Make the extra programs fail for all children of this process, until the result is disposed of. */
export function blockExtraPrograms(provided = providedPrograms()): Disposable | undefined {
  if (provided === undefined) return undefined
  const path = process.env['PATH'] ?? ''
  const folder = mkdtempDisposableSync(join(tmpdir(), 'extra-programs-'))
  chmodSync(folder.path, 0o755) // Some tests change to another account.
  const standIn = join(folder.path, '.stand-in')
  writeFileSync(standIn, STAND_IN, { mode: 0o755 })
  const searched = [...path.split(delimiter), '/usr/sbin', '/sbin']
  const ofNpm = programsIn(searched.filter(one => one.endsWith('/node_modules/.bin')))
  const extra = [...programsIn(searched)].filter(name => !provided.has(name) && !ofNpm.has(name))
  for (const name of extra) linkSync(standIn, join(folder.path, name))
  process.env['PATH'] = `${folder.path}${delimiter}${path}`
  return {
    [Symbol.dispose](): void {
      process.env['PATH'] = path
      folder.remove()
    }
  }
}

function programsIn(folders: readonly string[]): Set<string> {
  const names = folders.flatMap(folder => {
    try {
      return readdirSync(folder)
    } catch {
      return []
    } // A PATH may name folders that are absent or closed.
  })
  return new Set(names.filter(name => !name.startsWith('.')))
}
