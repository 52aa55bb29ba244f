/** Where the Debian package comes from, and how it gets onto a machine. */
import { createHash } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { findProgram, run } from '@hivemind/system'
import { refusal } from './errors.ts'
import type { Machine } from './machine/machine.ts'

export interface PackageFacts {
  readonly version: string
  readonly architecture: string
  /** Completes "the package ...". */
  readonly origin: string
}

/** A package is built or fetched only when the user has agreed, and a machine needs it. */
export interface PackageSource extends PackageFacts { readonly load: () => Promise<Buffer> }

/** The control file is near the start of a package. */
const HEAD_BYTES = 2 ** 20

/**
 * Makes `repacked.deb` from the installed files, since dpkg keeps no package, and many nodes were installed by hand.
 * The node's environment file may have secrets, so only its comment is taken. Small images leave out manuals.
 */
export const REPACK: string = `(
  umask 022
  mkdir -p tree/DEBIAN
  dpkg-query --listfiles hivemind | sed -n 's,^/,./,p' | grep -vx ./etc/hivemind/environment |
    tar -cC / --no-recursion --ignore-failed-read -T - 2> /dev/null | tar -xC tree
  sed -n '1{/^# Environment variables/p}' /etc/hivemind/environment > tree/etc/hivemind/environment || :
  for file in conffiles md5sums templates postinst prerm postrm; do
    cp /var/lib/dpkg/info/hivemind.$file tree/DEBIAN/$file
  done
  dpkg-query --status hivemind | grep -Ev '^(Status:|Config-Version:|Conffiles:| /etc/)' > tree/DEBIAN/control
  dpkg-deb --root-owner-group -Zgzip -z1 --build tree repacked.deb > /dev/null
  rm -r tree
)`

/** Saves stdin as `hivemind.deb`. A lost connection looks like the end of the file, so the hash decides. */
export const receivePackage = (content: Buffer): string => `cat > hivemind.deb
echo '${createHash('sha256').update(content).digest('hex')}  hivemind.deb' | sha256sum --check --quiet`

export const INSTALL_PACKAGE = 'install_hivemind --reinstall --allow-downgrades -o Dpkg::Options::=--force-confold'

/** A machine reads the package's fields, because this computer may have no dpkg. */
export async function givenPackage (path: string, reader: Machine): Promise<PackageSource> {
  const content = await readFile(path)
    .catch(({ message }: Error) => { throw refusal(`cannot read the package: ${message}`) })
  const script = `head=$(mktemp); cat > "$head"
    dpkg-deb --show --showformat '\${Package} \${Version} \${Architecture}' "$head" || :; rm "$head"`
  const [name, version = '', architecture = ''] =
    (await reader.run(script, { input: content.subarray(0, HEAD_BYTES) })).toString().split(' ')
  if (name !== 'hivemind') throw refusal(`dpkg on ${reader.destination} finds no package of hivemind in ${path}`)
  return { version, architecture, origin: path, load: async () => content }
}

export const installedPackage = (machine: Machine): PackageSource => ({
  version: machine.survey.version,
  architecture: machine.survey.architecture,
  origin: `copied from ${machine.destination}`,
  load: async () => await machine.change([REPACK, 'cat repacked.deb >&3'])
})

export interface Checkout { readonly root: string, readonly version: string }

/** @returns null where none can be built: the package contains this computer's Node and native libraries */
export function checkoutPackage ({ root, version }: Checkout, signal: AbortSignal): PackageSource | null {
  if (process.platform !== 'linux' || findProgram('dpkg-deb') === undefined) return null
  const load = async (): Promise<Buffer> => {
    const folder = await mkdtemp(join(tmpdir(), 'hivemind-package-'))
    try {
      await run(process.execPath, ['scripts/package.ts', '--to', folder, '--only', 'deb'], { cwd: root, signal })
      return await readFile(join(folder, (await readdir(folder)).find(name => name.endsWith('.deb')) ?? ''))
    } catch (error) {
      const { stderr = '', message } = error as Error & { readonly stderr?: string }
      throw refusal(`cannot build the package in ${root}: ${/^Error: (.*)/m.exec(stderr)?.[1] ?? message}`)
    } finally { await rm(folder, { recursive: true, force: true }) }
  }
  return { version, architecture: process.arch === 'x64' ? 'amd64' : process.arch, origin: `built in ${root}`, load }
}
