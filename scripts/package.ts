/**
 * `npm run package [-- --all | --architecture amd64|arm64] [--only tarballs|deb] [--to DIR]`: the packages of a
 * release, in `release/`. By default they are for Linux on the processor of this computer. It needs only Node and npm.
 *
 * - `hivemind-VERSION.tgz`: both commands, the agent and the shipped roles, for `npm install`.
 * - `hivemind-api-VERSION.tgz`, `hivemind-role-VERSION.tgz`: the client and the SDK with their types.
 * - `hivemind_VERSION_ARCHITECTURE.deb`: the same with Node, a systemd unit, completion and manual pages.
 * - `SHA256SUMS`: the hashes of these files.
 *
 * With `--prepare`, as the script `prepare`, it only fills the folder `package`, which is what `npm install` takes from
 * a git URL; and only if npm is about to pack the checkout.
 */
import { hash } from 'node:crypto'
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, isAbsolute, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { assemble, ROOT } from '../packaging/assemble.ts'
import { type Architecture, CPUS, replaceNativePackages } from '../packaging/native-code.ts'
import { packHivemind, packLibrary } from '../packaging/tarballs.ts'

const { values } = parseArgs({
  options: {
    all: { type: 'boolean', default: false },
    architecture: { type: 'string' },
    only: { type: 'string' },
    prepare: { type: 'boolean', default: false },
    to: { type: 'string' }
  }
})

function refuse(reason: string): never {
  console.error(`error: ${reason}`)
  process.exit(2)
}

function chooseArchitectures(): Architecture[] {
  const all = Object.keys(CPUS) as Architecture[]
  if (values.all) return values.architecture === undefined ? all : refuse('use either --all or --architecture')
  const wanted = values.architecture ?? process.arch
  return [
    all.find(one => one === wanted || CPUS[one] === wanted) ??
      refuse(`there is no package for ${wanted}; expected --architecture ${all.join(' or ')}`)
  ]
}

/** @returns paths of the packages */
async function buildPackages(release: string, architectures: readonly Architecture[]): Promise<string[]> {
  const assembled = join(release, '.package')
  const paths: string[] = []
  try {
    assemble(assembled)
    if (values.only !== 'deb') {
      replaceNativePackages(assembled, architectures)
      paths.push(packHivemind(assembled, release), packLibrary('api', release), packLibrary('role', release))
    }
    if (values.only === 'tarballs') return paths
    const { buildDebianPackage } = await import('../packaging/debian-package.ts')
    for (const architecture of architectures) {
      replaceNativePackages(assembled, [architecture])
      paths.push(await buildDebianPackage(assembled, architecture, release))
    }
    return paths
  } finally {
    rmSync(assembled, { recursive: true, force: true })
  }
}

/** A git URL installs with an older Node too, as a checkout does, so the commands need the Node that has built them. */
function assembleWithNode(folder: string): void {
  assemble(folder)
  for (const path of ['node_modules/node/package.json', 'node_modules/node/bin/node'])
    cpSync(join(ROOT, path), join(folder, path))
}

if (values.prepare) {
  // For a git URL npm runs `prepare`, but not `prepack`. This variable has the path of a folder that it packs; it is
  // unset for `npm ci`, and no path for the link that `npx` makes to a checkout.
  if (isAbsolute(process.env['npm_package_resolved'] ?? '')) assembleWithNode(join(ROOT, 'package'))
} else {
  if (![undefined, 'tarballs', 'deb'].includes(values.only))
    refuse(`--only is "${values.only}", expected tarballs or deb`)
  const architectures = chooseArchitectures()
  const release = resolve(ROOT, values.to ?? 'release')
  if (values.to === undefined) rmSync(release, { recursive: true, force: true })
  mkdirSync(release, { recursive: true })
  const paths = await buildPackages(release, architectures)
  const sums = join(release, 'SHA256SUMS')
  writeFileSync(sums, paths.map(path => `${hash('sha256', readFileSync(path))}  ${basename(path)}\n`).join(''))
  console.log([...paths, sums].join('\n'))
}
