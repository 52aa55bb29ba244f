/**
 * Selects the files of a role's directory or tarball, and packs them with its production dependencies. The same files
 * give the same archive.
 *
 * Loaded when a role is enabled from such a source, since it needs libraries.
 */
import { hash } from 'node:crypto'
import { type Dirent, existsSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { join, posix, relative } from 'node:path'
import { formatSize, HivemindError, LIMITS } from '@hivemind/base'
import { errorOf } from '@hivemind/command'
import { type ArchiveEntry, writeArchive } from '../archive.ts'
import { ENTRIES, manifestIn, type PackedPackage, PROVIDED, productionDependencies, wantedBy } from './dependencies.ts'
import { ignoredBy } from './left-out/ignore-files.ts'
import { isInstalled, looksLikeKey, requireUnused } from './left-out/private-files.ts'
import { readTarball, realpathIn, type TarballEntry } from './tarball.ts'

export interface PackedRole {
  readonly sha256: string
  readonly archive: Buffer
  /** What a user should know: files that were left out, and code that does not run on every node. */
  readonly notes: readonly string[]
}

interface FoundFile extends ArchiveEntry {
  readonly bytes: number
}

const FOLDERS_NAMED = 5

/** @throws {HivemindError} HIVE_CLI_PACK: a dependency or the main file is missing, or there is too much */
export async function packRole(path: string): Promise<PackedRole> {
  const directory = realpathSync(path)
  const own = await selectFiles(directory)
  checkEntry(directory, own.files)
  const packages = productionDependencies(directory)
  const files = own.files.map(file => fileIn(directory, '.', file))
  for (const one of packages) files.push(...(await filesOf(one)))
  const links = packages.flatMap(({ at, link }) => (link === null ? [] : [linkTo(at, link)]))
  return await pack(files, links, own.leftOut, `${process.platform}-${process.arch}`)
}

/**
 * Pack a tarball anew, so that the nodes get an archive like that of a directory. @throws {HivemindError} HIVE_CLI_PACK
 */
export async function packTarball(tarball: string): Promise<PackedRole> {
  try {
    const all = (await readTarball(tarball)).filter(({ path }) => !isProvided(path))
    const entries = all.filter(({ path }) => unwantedPart(path) === null)
    const { files, keys } = withoutKeys(
      entries.flatMap(entry => (entry.file === null ? [] : [{ ...entry, bytes: entry.file.length }]))
    )
    if (!files.some(({ path }) => ENTRIES.includes(path))) throw new Error(`it has none of ${ENTRIES.join(', ')}`)
    checkBundled(tarball, entries)
    const leftOut = new Set([...keys, ...all.flatMap(({ path }) => unwantedPart(path) ?? [])])
    return await pack(files, linksIn(entries), [...leftOut], 'the platform that it was built on')
  } catch (cause) {
    if (cause instanceof HivemindError) throw cause
    throw new HivemindError(
      errorOf('HIVE_CLI_PACK', `cannot use ${tarball}: ${(cause as Error).message}`, {
        hint: 'Make the tarball with npm pack, or with: tar -czf role.tgz -C DIRECTORY .'
      }),
      { cause }
    )
  }
}

const isProvided = (path: string): boolean => [...PROVIDED].some(name => `/${path}/`.includes(`/node_modules/${name}/`))

/** The start of a path up to a secret or a file for development; null without one. Installed packages stay whole. */
function unwantedPart(path: string): string | null {
  const names = path.split('/')
  const at = names.findIndex(name => name === 'node_modules' || SECRET.test(name) || FOR_DEVELOPMENT.test(name))
  return at === -1 || names[at] === 'node_modules' ? null : names.slice(0, at + 1).join('/')
}

function linksIn(entries: readonly TarballEntry[]): readonly ArchiveEntry[] {
  const realpath = realpathIn(entries)
  return entries
    .filter(({ file }) => file === null)
    .flatMap(({ path }) => {
      const target = realpath(path)
      if (target !== null) return [linkTo(target, path)]
      // Package managers link to tools on the machine that built it. `checkBundled` finds a dependency among those.
      if (path.startsWith('node_modules/')) return []
      throw new Error(`the link ${path} points to a file that is not in the tarball`)
    })
}

function checkBundled(tarball: string, entries: readonly TarballEntry[]): void {
  const realpath = realpathIn(entries)
  const manifest = entries.find(({ path }) => path === 'package.json')?.file ?? '{}'
  const missing = wantedBy(JSON.parse(manifest.toString()) as object).filter(
    ([name, isRequired]) => isRequired && realpath(`node_modules/${name}/package.json`) === null
  )
  if (missing.length === 0) return
  throw new HivemindError(
    errorOf('HIVE_CLI_PACK', `${tarball} lacks its dependencies ${listOf(missing.map(([name]) => name))}`, {
      hint: 'Nodes install nothing. Add "bundleDependencies": true to package.json, and run npm install before npm pack.'
    })
  )
}

/** @param system - where its native code runs */
async function pack(
  files: readonly FoundFile[],
  links: readonly ArchiveEntry[],
  leftOut: readonly string[],
  system: string
): Promise<PackedRole> {
  const total = files.reduce((sum, { bytes }) => sum + bytes, 0)
  if (files.length > LIMITS.codeFilesMax || total > LIMITS.codeBytesMax)
    throw tooLarge(
      files,
      `has ${files.length} files with ${formatSize(total)}, at most ${LIMITS.codeFilesMax} files ` +
        `with ${formatSize(LIMITS.codeBytesMax)} are allowed`
    )
  const archive = await writeArchive([...files, ...links], LIMITS.codeArchiveBytesMax)
  if (archive === null) throw tooLarge(files, `is larger than ${formatSize(LIMITS.codeArchiveBytesMax)} when packed`)
  return { sha256: hash('sha256', archive, 'hex'), archive, notes: notesOn(leftOut, files, system) }
}

function checkEntry(directory: string, files: readonly string[]): void {
  if (ENTRIES.some(name => files.includes(name))) return
  const found = ENTRIES.find(name => existsSync(join(directory, name)))
  throw new HivemindError(
    found === undefined
      ? errorOf('HIVE_CLI_PACK', `${directory} has none of ${ENTRIES.join(', ')}`)
      : errorOf('HIVE_CLI_PACK', `${join(directory, found)} would be left out of the package`, {
          hint: 'Add it to "files" in package.json, or remove it from .npmignore. It must not be a link.'
        })
  )
}

async function filesOf({ directory, at, link }: PackedPackage): Promise<readonly FoundFile[]> {
  const files = link === null ? selectInstalled(directory) : (await selectFiles(directory)).files
  return files.map(file => fileIn(directory, at, file))
}

function fileIn(directory: string, at: string, name: string): FoundFile {
  const file = join(directory, name)
  const { size: bytes, mode } = statSync(file)
  return { path: posix.join(at, name), file, isProgram: (mode & 0o100) !== 0, bytes }
}

const linkTo = (at: string, link: string): ArchiveEntry => ({
  path: link,
  file: null,
  isProgram: false,
  target: posix.relative(posix.dirname(link), at) || '.'
})

function notesOn(leftOut: readonly string[], files: readonly FoundFile[], system: string): readonly string[] {
  // A package that comes with code for several kinds of systems keeps it in `prebuilds`.
  const native = files.filter(({ path }) => path.endsWith('.node') && !path.includes('/prebuilds/'))
  const packages = new Set(native.map(({ path }) => /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? path))
  return [
    ...(leftOut.length === 0 ? [] : [`left out: ${listOf(leftOut)}`]),
    ...(packages.size === 0 ? [] : [`native code that only runs on ${system}: ${listOf([...packages])}`])
  ]
}

const listOf = (names: readonly string[]): string =>
  `${names.slice(0, FOLDERS_NAMED).join(', ')}${names.length > FOLDERS_NAMED ? ` and ${names.length - FOLDERS_NAMED} more` : ''}`

function tooLarge(files: readonly FoundFile[], found: string): HivemindError {
  const folders = new Map<string, number>()
  for (const { path, bytes } of files) {
    const [folder = ''] = /^(?:.*node_modules\/(?:@[^/]+\/)?)?[^/]+/.exec(path) ?? []
    folders.set(folder, (folders.get(folder) ?? 0) + bytes)
  }
  const largest = [...folders].sort(([, one], [, other]) => other - one).slice(0, FOLDERS_NAMED)
  return new HivemindError(
    errorOf(
      'HIVE_CLI_PACK',
      `the role ${found}; the largest are ${largest.map(([name, bytes]) => `${name} (${formatSize(bytes)})`).join(', ')}`,
      {
        hint: 'Leave out what the role does not need, with "files" in package.json or .npmignore; or use --in-place.'
      }
    )
  )
}

interface Selection {
  /** Paths below the directory. */
  readonly files: readonly string[]
  readonly leftOut: readonly string[]
}

const SECRET = /^(\.env(\..+)?|\.npmrc|\.netrc|.+\.key|id_(rsa|dsa|ecdsa|ed25519))$/
const FOR_DEVELOPMENT = /^(\.git|\.hg|\.svn|\.idea|\.vscode|\.DS_Store|.+\.swp|npm-debug\.log)$/

/** The files of a role, or of a package of its workspace: what `npm pack` would take, but no secrets. */
async function selectFiles(directory: string): Promise<Selection> {
  const manifest = manifestIn(directory)
  const selected = manifest === null ? selectAll(directory) : await selectListed(directory, manifest)
  const { files, keys } = withoutKeys(selected.files.map(file => fileIn(directory, '.', file)))
  return { files: files.map(({ path }) => path), leftOut: [...keys, ...selected.leftOut] }
}

function withoutKeys(all: readonly FoundFile[]): { readonly files: FoundFile[]; readonly keys: string[] } {
  const { files = [], found = [] } = Object.groupBy(all, file => (looksLikeKey(file) ? 'found' : 'files'))
  const keys = found.map(({ path }) => path)
  requireUnused(files, keys, 'key')
  return { files, keys }
}

async function selectListed(directory: string, manifest: object): Promise<Selection> {
  // @ts-expect-error: it has no types
  const { default: packlist } = (await import('npm-packlist')) as { default: (tree: object) => Promise<string[]> }
  // Dependencies are packed separately, and the library fails on `"bundleDependencies": true`.
  const alone = { ...manifest, bundleDependencies: [] }
  const files = await packlist({ path: directory, package: alone, isProjectRoot: true, edgesOut: new Map() })
  const isSecret = (path: string): boolean => path.split('/').some(name => SECRET.test(name))
  const listed = { files: files.filter(path => !isSecret(path)), leftOut: files.filter(isSecret) }
  // npm does not read .gitignore beside an .npmignore, and otherwise takes more files than git would.
  return 'files' in manifest ? listed : withoutIgnored(directory, listed)
}

/** Without a package.json, nothing says which installed packages the role needs, so all of them stay. */
function selectAll(directory: string): Selection {
  const isLeftOut = ({ name }: Dirent): boolean => SECRET.test(name) || FOR_DEVELOPMENT.test(name)
  const all = walk(directory, entry => isLeftOut(entry) || !(entry.isFile() || entry.isDirectory()))
  return withoutIgnored(directory, all)
}

function withoutIgnored(directory: string, all: Selection): Selection {
  const isIgnored = ignoredBy(directory, ['.gitignore', '.npmignore'])
  const { files = [], ignored = [] } = Object.groupBy(all.files, path =>
    isInstalled(path) || !isIgnored(path) ? 'files' : 'ignored'
  )
  const isUnwanted = ignoredBy(directory, ['.npmignore'])
  const byGit = topmost(
    ignored.filter(path => !isUnwanted(path)),
    files
  )
  requireUnused(
    files.map(file => fileIn(directory, '.', file)),
    byGit,
    'ignored'
  )
  return { files, leftOut: [...all.leftOut, ...byGit] }
}

/** Replace each path by its highest folder that has none of the kept files. */
function topmost(paths: readonly string[], kept: readonly string[]): string[] {
  const prefixesOf = (path: string): string[] => path.split('/').map((_, at, names) => names.slice(0, at + 1).join('/'))
  const used = new Set(kept.flatMap(prefixesOf))
  return [...new Set(paths.flatMap(path => prefixesOf(path).find(prefix => !used.has(prefix)) ?? []))]
}

/** All files of an installed package. Its dependencies have their own places. */
const selectInstalled = (directory: string): readonly string[] =>
  walk(directory, ({ name, parentPath }) => name === 'node_modules' && parentPath === directory).files

function walk(directory: string, isLeftOut: (entry: Dirent) => boolean): Selection {
  const [files, leftOut]: [string[], string[]] = [[], []]
  const folders = [directory]
  for (const folder of folders) {
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name)
      if (isLeftOut(entry)) leftOut.push(relative(directory, path))
      else if (entry.isDirectory()) folders.push(path)
      else if (entry.isFile()) files.push(relative(directory, path))
    }
  }
  return { files, leftOut }
}
