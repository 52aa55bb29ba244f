/** Where the Debian package comes from, and how it gets onto a machine. */
import { createHash } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { invariant } from '@hivemind/base'
import { readAtMost, run } from '@hivemind/system'
import { refusal } from './errors.ts'
import type { Machine, Surveyed } from './machine/machine.ts'
import { findDamage } from './package-damage.ts'

export interface PackageFacts {
  readonly version: string
  readonly architecture: string
  /** Completes "the package ...". */
  readonly origin: string
  /** The destination of the only machine that may use it. */
  readonly onlyFor?: string
}

/** A package is built or fetched only when the user has agreed, and a machine needs it. */
export interface PackageSource extends PackageFacts {
  readonly load: () => Promise<Buffer>
}

export const ARCHITECTURES: readonly string[] = ['amd64', 'arm64']

/** The first package for the processor of a machine. Without one it is the first of all, which a plan then refuses. */
export function sourceFor<Source extends PackageFacts>(
  { survey, destination }: Surveyed,
  sources: readonly Source[]
): Source | null {
  const usable = sources.filter(({ onlyFor = destination }) => onlyFor === destination)
  return usable.find(({ architecture }) => architecture === survey.architecture) ?? usable[0] ?? null
}

/** Load each package that these machines need once. @returns the package of a machine among them */
export async function loadPackages(
  machines: readonly Surveyed[],
  sources: readonly PackageSource[]
): Promise<(machine: Surveyed) => Buffer> {
  const contents = new Map<string, Buffer>()
  for (const source of new Set(machines.flatMap(machine => sourceFor(machine, sources) ?? [])))
    contents.set(source.architecture, await source.load())
  return ({ survey }) => {
    const content = contents.get(survey.architecture)
    invariant(content !== undefined, 'a plan has accepted a machine without a package')
    return content
  }
}

/** The control file is near the start of a package. */
const HEAD_BYTES = 2 ** 20

/**
 * Makes `repacked.deb` from the installed files, since dpkg keeps no package, and many nodes were installed by hand.
 * The node's environment file may have secrets, so only its comment is taken. Small images leave out manuals, and
 * an admin may have deleted a file in /etc.
 */
export const REPACK: string = `(
  umask 022
  mkdir -p tree/DEBIAN
  dpkg-query --listfiles hivemind | sed -n 's,^/,./,p' | grep -vx ./etc/hivemind/environment |
    tar -cC / --no-recursion --ignore-failed-read -T - 2> /dev/null | tar -xC tree
  sed -n '1{/^# Environment variables/p}' /etc/hivemind/environment > tree/etc/hivemind/environment || :
  while read -r file; do
    [ ! -e "tree$file" ] || echo "$file"
  done < /var/lib/dpkg/info/hivemind.conffiles > tree/DEBIAN/conffiles
  for file in md5sums templates preinst postinst prerm postrm; do
    [ ! -e /var/lib/dpkg/info/hivemind.$file ] || cp /var/lib/dpkg/info/hivemind.$file tree/DEBIAN/$file
  done
  dpkg-query --status hivemind | grep -Ev '^(Status:|Config-Version:|Conffiles:| /etc/)' > tree/DEBIAN/control
  dpkg-deb --root-owner-group -Zgzip -z1 --build tree repacked.deb > /dev/null
  rm -r tree
)`

/** Saves stdin as `hivemind.deb`. A lost connection looks like the end of the file, so the hash decides. */
export const receivePackage = (content: Buffer): string => `cat > hivemind.deb
echo '${createHash('sha256').update(content).digest('hex')}  hivemind.deb' | sha256sum --check --quiet`

export const INSTALL_PACKAGE = 'install_hivemind --reinstall --allow-downgrades -o Dpkg::Options::=--force-confold'

/** Of several files for one processor, the last one counts, as with other options. */
export async function givenPackages(paths: readonly string[], reader: Machine): Promise<PackageSource[]> {
  const sources: PackageSource[] = []
  for (const path of paths) sources.push(await givenPackage(path, reader))
  return [...new Map(sources.map(source => [source.architecture, source])).values()]
}

/** Several times the size of a real package. */
const PACKAGE_BYTES_MAX = 512 * 2 ** 20

/** A machine reads the package's fields, because this computer may have no dpkg. */
async function givenPackage(path: string, reader: Machine): Promise<PackageSource> {
  const content = await Promise.try(readAtMost, path, PACKAGE_BYTES_MAX).catch(({ message }: Error) => {
    throw refusal(`cannot read the package: ${message}`)
  })
  const damage = await findDamage(content)
  if (damage !== null) throw refusal(`the package ${path} is damaged: ${damage}; download or build it again`)
  const script = `head=$(mktemp); cat > "$head"
    dpkg-deb --show --showformat '\${Package} \${Version} \${Architecture}' "$head" || :; rm "$head"`
  const [name, version = '', architecture = ''] = (await reader.run(script, { input: content.subarray(0, HEAD_BYTES) }))
    .toString()
    .split(' ')
  if (name !== 'hivemind') throw refusal(`dpkg on ${reader.destination} finds no hivemind package in ${path}`)
  return { version, architecture, origin: path, load: async () => content }
}

export const installedPackage = (machine: Machine): PackageSource => ({
  version: machine.survey.version,
  architecture: machine.survey.architecture,
  origin: `copied from ${machine.destination}`,
  load: async () => await machine.change([REPACK, 'cat repacked.deb >&3'])
})

export interface Checkout {
  readonly root: string
  readonly version: string
}

export const checkoutPackages = (checkout: Checkout | null, signal: AbortSignal): PackageSource[] =>
  checkout === null
    ? []
    : ARCHITECTURES.map(architecture => ({
        version: checkout.version,
        architecture,
        origin: `built in ${checkout.root}`,
        load: async () => await buildPackage(checkout, architecture, signal)
      }))

async function buildPackage({ root }: Checkout, architecture: string, signal: AbortSignal): Promise<Buffer> {
  const folder = await mkdtemp(join(tmpdir(), 'hivemind-package-'))
  try {
    const words = ['scripts/package.ts', '--to', folder, '--only', 'deb', '--architecture', architecture]
    await run(process.execPath, words, { cwd: root, signal })
    return await readFile(join(folder, (await readdir(folder)).find(name => name.endsWith('.deb')) ?? ''))
  } catch (error) {
    const { stderr = '', message } = error as Error & { readonly stderr?: string }
    throw refusal(`cannot build the package in ${root}: ${/\bError: (.*)/.exec(stderr)?.[1] ?? message}`)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
