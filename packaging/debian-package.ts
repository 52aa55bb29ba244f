/**
 * The Debian package: hivemind with a Node of its own, since Debian's is older, a systemd unit, completion and manual
 * pages.
 */
import { hash } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { gzipSync } from 'node:zlib'
import { completionScript, loadAll } from '@hivemind/cli'
import { ROOT } from './assemble.ts'
import { debianArchive, type Entry, type Tree } from './debian-archive.ts'
import { readManifest } from './dependencies.ts'
import { hivemindLitePage, hivemindPage } from './man-pages.ts'
import { installedManual } from './manual.ts'
import { type Architecture, CPUS, readNode } from './native-code.ts'

const DEPENDS = [
  'debconf (>= 0.5) | debconf-2.0',
  'init-system-helpers (>= 1.54)',
  'libc6 (>= 2.28)',
  'libgcc-s1',
  'libstdc++6 (>= 8)'
]
/** Node cannot start without it. As a mere dependency, `dpkg -i` would replace a working release before it refuses. */
const PRE_DEPENDS = 'libatomic1'
const COMMANDS = ['hivemind', 'hivemind-lite']
const UNITS = ['hivemind.service', 'hivemind-guests.service', 'hivemind-backup.service', 'hivemind-backup.timer']
const DEBIAN = join(import.meta.dirname, 'debian')
const DOC = 'usr/share/doc/hivemind'
const LIB = 'usr/lib/hivemind'
const PROGRAM = /\/bin\/(node|hivemind(-lite)?(\.c?js)?)$|^(preinst|postinst|prerm|postrm)$/

type Write = (path: string, content: string | Buffer) => void

/** Programs are 0755, other files 0644, as in every Debian package. */
const writerOf =
  (tree: Map<string, Entry>): Write =>
  (path, content) => {
    const mode = PROGRAM.test(path) ? 0o755 : 0o644
    tree.set(path, { mode, content: typeof content === 'string' ? Buffer.from(content) : content })
  }

/**
 * @param assembled - a folder of `assemble` with the native packages of the architecture @returns path of the package
 */
export async function buildDebianPackage(
  assembled: string,
  architecture: Architecture,
  release: string
): Promise<string> {
  const { version } = readManifest(ROOT)
  const node = readNode(architecture)
  const installed = new Map<string, Entry>([['var/lib/hivemind', { mode: 0o700 }]])
  const write = writerOf(installed)
  write(`${LIB}/bin/node`, node.program)
  addPrograms(assembled, architecture, write)
  await addManuals(version, write)
  write(`${DOC}/copyright`, copyright(node.license, readFileSync(join(assembled, 'LICENSES'), 'utf8')))
  for (const unit of UNITS) write(`usr/lib/systemd/system/${unit}`, readFileSync(join(import.meta.dirname, unit)))
  write('etc/hivemind/environment', readFileSync(join(DEBIAN, 'environment')))
  write('etc/needrestart/conf.d/hivemind.conf', readFileSync(join(DEBIAN, 'needrestart.conf')))
  const path = join(release, `hivemind_${version}_${architecture}.deb`)
  writeFileSync(path, debianArchive(controlTree(version, architecture, installed), installed, new Date()))
  return path
}

function controlTree(version: string, architecture: Architecture, installed: Tree): Tree {
  const tree = new Map<string, Entry>()
  const write = writerOf(tree)
  const files = [...installed].flatMap(([path, { content }]) => (content === undefined ? [] : [{ path, content }]))
  const { settings = [], others = [] } = Object.groupBy(files, ({ path }) =>
    path.startsWith('etc/') ? 'settings' : 'others'
  )
  const kibibytes = files.reduce((sum, { content }) => sum + Math.ceil(content.length / 1024), 0)
  write('control', control(version, architecture, kibibytes))
  write('conffiles', settings.map(({ path }) => `/${path}\n`).join(''))
  write('md5sums', others.map(({ path, content }) => `${hash('md5', content)}  ${path}\n`).join(''))
  for (const name of ['templates', 'preinst', 'postinst', 'prerm', 'postrm'])
    write(name, readFileSync(join(DEBIAN, name)))
  return tree
}

function addPrograms(assembled: string, architecture: Architecture, write: Write): void {
  const unneeded = new RegExp(`/prebuilds/(?!linux-${CPUS[architecture]}/)|musl|^LICENSES$`)
  for (const path of filesUnder(assembled).filter(path => !unneeded.test(path)))
    write(`${LIB}/package/${path}`, readFileSync(join(assembled, path)))
  for (const path of filesUnder(join(ROOT, 'bin'))) write(`${LIB}/bin/${path}`, readFileSync(join(ROOT, 'bin', path)))
  for (const name of COMMANDS)
    write(`usr/bin/${name}`, `#!/bin/sh\nexec /${LIB}/bin/node /${LIB}/bin/${name}.cjs "$@"\n`)
}

async function addManuals(version: string, write: Write): Promise<void> {
  write('usr/share/man/man1/hivemind.1.gz', gzip(await hivemindPage(version)))
  write('usr/share/man/man1/hivemind-lite.1.gz', gzip(hivemindLitePage(version)))
  const commands = await loadAll()
  write('usr/share/bash-completion/completions/hivemind', completionScript('bash', commands))
  write('usr/share/fish/vendor_completions.d/hivemind.fish', completionScript('fish', commands))
  // zsh runs the file at the first completion, which defines the function and then has to answer as well.
  const zsh = `#compdef hivemind\n${completionScript('zsh', commands)}_bash_complete -F _hivemind\n`
  write('usr/share/zsh/vendor-completions/_hivemind', zsh)
  for (const [path, content] of installedManual(ROOT)) write(`${DOC}/${path}`, content)
}

const gzip = (text: string): Buffer => gzipSync(text, { level: 9 })

/** Our license, that of Node with its libraries, and those of the libraries in our bundles. */
function copyright(ofNode: string, ofLibraries: string): string {
  const line = '='.repeat(80)
  return [
    'hivemind: Apache License 2.0, see /usr/share/common-licenses/Apache-2.0.',
    `${line}\n/${LIB}/bin/node: Node.js\n${line}`,
    ofNode.trim(),
    `${line}\n/${LIB}/package: libraries\n${line}`,
    ofLibraries
  ].join('\n\n')
}

/** Who builds the package, from the variables that all tools of Debian use. */
function maintainer(): string {
  const { DEBFULLNAME: name = 'hivemind contributors', DEBEMAIL: email } = process.env
  return email === undefined ? name : `${name} <${email}>`
}

const control = (version: string, architecture: string, kibibytes: number): string => `Package: hivemind
Version: ${version}
Architecture: ${architecture}
Maintainer: ${maintainer()}
Installed-Size: ${kibibytes}
Pre-Depends: ${PRE_DEPENDS}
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
