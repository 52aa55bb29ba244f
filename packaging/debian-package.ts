/**
 * The Debian package: hivemind with a Node of its own, since Debian's is older, a systemd unit, completion and manual
 * pages. Runs `dpkg-deb`; needs the npm package `node`.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  chmodSync, cpSync, existsSync, globSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync
} from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { gzipSync } from 'node:zlib'
import { completionScript, loadAll } from '@hivemind/cli'
import { installedRedirects } from '../scripts/docs/redirects.ts'
import { ROOT } from './assemble.ts'
import { readManifest } from './dependencies.ts'
import { hivemindLitePage, hivemindPage } from './man-pages.ts'

const ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', arm64: 'arm64' }
const DEPENDS = [
  'debconf (>= 0.5) | debconf-2.0', 'init-system-helpers (>= 1.54)', 'libc6 (>= 2.28)', 'libgcc-s1', 'libstdc++6 (>= 8)'
]
const COMMANDS = ['hivemind', 'hivemind-lite']
const UNITS = ['hivemind.service', 'hivemind-guests.service', 'hivemind-backup.service', 'hivemind-backup.timer']
const DEBIAN = join(import.meta.dirname, 'debian')
const DOC = 'usr/share/doc/hivemind'
const LIB = 'usr/lib/hivemind'

/** @returns path of the package, or null without `dpkg-deb` */
export async function buildDebianPackage (assembled: string, release: string): Promise<string | null> {
  if (spawnSync('dpkg-deb', ['--version']).status !== 0) return null
  const architecture = ARCHITECTURES[process.arch] ?? process.arch
  const { version } = readManifest(ROOT)
  const tree = join(release, '.deb')
  const write = (path: string, text: string | Buffer, mode = 0o644): void => {
    mkdirSync(dirname(join(tree, path)), { recursive: true })
    writeFileSync(join(tree, path), text, { mode })
    chmodSync(join(tree, path), mode) // Whatever the umask is.
  }
  addPrograms(tree, assembled, write)
  await addManuals(version, readFileSync(join(assembled, 'LICENSES'), 'utf8'), write)
  for (const unit of UNITS)
    write(`usr/lib/systemd/system/${unit}`, readFileSync(join(import.meta.dirname, unit)))
  write('etc/hivemind/environment', readFileSync(join(DEBIAN, 'environment')))
  mkdirSync(join(tree, 'var/lib/hivemind'), { recursive: true })
  normaliseModes(tree)
  chmodSync(join(tree, 'var/lib/hivemind'), 0o700)
  const files = filesUnder(tree)
  const kibibytes = files.reduce((sum, path) => sum + Math.ceil(statSync(join(tree, path)).size / 1024), 0)
  write('DEBIAN/control', control(version, architecture, kibibytes))
  write('DEBIAN/conffiles', '/etc/hivemind/environment\n')
  write('DEBIAN/md5sums', files.filter(path => !path.startsWith('etc/')).map(path => md5Line(tree, path)).join(''))
  write('DEBIAN/templates', readFileSync(join(DEBIAN, 'templates')))
  for (const name of ['postinst', 'prerm', 'postrm']) write(`DEBIAN/${name}`, readFileSync(join(DEBIAN, name)), 0o755)
  const path = join(release, `hivemind_${version}_${architecture}.deb`)
  execFileSync('dpkg-deb', ['--root-owner-group', '-Zgzip', '-z6', '--build', tree, path], { stdio: 'ignore' })
  rmSync(tree, { recursive: true })
  return path
}

type Write = (path: string, text: string | Buffer, mode?: number) => void

function addPrograms (tree: string, assembled: string, write: Write): void {
  const prebuilt = new RegExp(`/prebuilds/(?!linux-${process.arch}$)[^/]+$|musl`)
  cpSync(assembled, join(tree, LIB, 'package'), { recursive: true, filter: path => !prebuilt.test(path) })
  rmSync(join(tree, LIB, 'package/LICENSES'))
  cpSync(join(ROOT, 'bin'), join(tree, LIB, 'bin'), { recursive: true })
  cpSync(join(ROOT, 'node_modules/node/bin/node'), join(tree, LIB, 'bin/node'))
  for (const name of COMMANDS)
    write(`usr/bin/${name}`, `#!/bin/sh\nexec /${LIB}/bin/node /${LIB}/bin/${name}.cjs "$@"\n`, 0o755)
}

async function addManuals (version: string, licenses: string, write: Write): Promise<void> {
  write('usr/share/man/man1/hivemind.1.gz', gzip(await hivemindPage(version)))
  write('usr/share/man/man1/hivemind-lite.1.gz', gzip(hivemindLitePage(version)))
  const commands = await loadAll()
  write('usr/share/bash-completion/completions/hivemind', completionScript('bash', commands))
  write('usr/share/fish/vendor_completions.d/hivemind.fish', completionScript('fish', commands))
  // zsh runs the file at the first completion, which defines the function and then has to answer as well.
  const zsh = `#compdef hivemind\n${completionScript('zsh', commands)}_bash_complete -F _hivemind\n`
  write('usr/share/zsh/vendor-completions/_hivemind', zsh)
  const manual = globSync('docs/**/*.{md,png}', { cwd: ROOT })
  for (const name of ['README.md', 'CHANGELOG.md', ...manual]) write(`${DOC}/${name}`, readFileSync(join(ROOT, name)))
  for (const [name, text] of installedRedirects(manual)) write(`${DOC}/${name}`, text)
  write(`${DOC}/copyright`, copyright(licenses))
}

const gzip = (text: string): Buffer => gzipSync(text, { level: 9 })

/** Our license, that of Node with its libraries, and those of the libraries in our bundles. */
function copyright (licenses: string): string {
  const node = join(ROOT, 'node_modules/node/node_modules', `node-linux-${process.arch}`, 'LICENSE')
  if (!existsSync(node)) throw new Error(`${node} is missing, because npm install removes it; run npm ci`)
  const line = '='.repeat(80)
  return [
    'hivemind: Apache License 2.0, see /usr/share/common-licenses/Apache-2.0.',
    `${line}\n/${LIB}/bin/node: Node.js\n${line}`, readFileSync(node, 'utf8').trim(),
    `${line}\n/${LIB}/package: libraries\n${line}`, licenses
  ].join('\n\n')
}

/** Who builds the package, from the variables that all tools of Debian use. */
function maintainer (): string {
  const { DEBFULLNAME: name = 'hivemind contributors', DEBEMAIL: email } = process.env
  return email === undefined ? name : `${name} <${email}>`
}

const control = (version: string, architecture: string, kibibytes: number): string => `Package: hivemind
Version: ${version}
Architecture: ${architecture}
Maintainer: ${maintainer()}
Installed-Size: ${kibibytes}
Depends: ${DEPENDS.join(', ')}
Recommends: systemd
Section: admin
Priority: optional
Description: peer-to-peer cluster agent
 One agent for a fleet of machines: a replicated log, service discovery with
 health checks, unique keys, scheduled tasks, managed processes and roles. The
 package contains the Node.js that it runs on.
`

/** Files below a folder, relative to it, sorted. */
const filesUnder = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter(entry => entry.isFile())
    .map(({ parentPath, name }) => relative(folder, join(parentPath, name)))
    .sort()

const md5Line = (tree: string, path: string): string =>
  `${createHash('md5').update(readFileSync(join(tree, path))).digest('hex')}  ${path}\n`

/** Programs are 0755, other files 0644, as in every Debian package. */
function normaliseModes (tree: string): void {
  for (const entry of readdirSync(tree, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    const runs = entry.isDirectory() || /\/bin\/(node|hivemind(-lite)?(\.c?js)?)$/.test(path)
    if (!entry.isSymbolicLink()) chmodSync(path, runs ? 0o755 : 0o644)
  }
}
