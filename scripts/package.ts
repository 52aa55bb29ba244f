/**
 * `npm run package [-- --to DIR] [--only tarballs|deb]`: the packages of a release, in `release/`.
 *
 * - `hivemind-VERSION.tgz`: both commands, the agent and the shipped roles, for `npm install`.
 * - `hivemind-api-VERSION.tgz`, `hivemind-role-VERSION.tgz`: the client and the SDK with their types.
 * - `hivemind_VERSION_ARCHITECTURE.deb`: the same with Node, a systemd unit, completion and manual pages.
 *
 * With `--prepare`, as the script `prepare`, it only fills the folder `package`, which is what `npm install` takes from
 * a git URL; and only if npm is about to pack the checkout.
 */
import { mkdirSync, rmSync } from 'node:fs'
import { isAbsolute, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { assemble, ROOT } from '../packaging/assemble.ts'
import { packHivemind, packLibrary } from '../packaging/tarballs.ts'

const { values } = parseArgs({
  options: { prepare: { type: 'boolean', default: false }, to: { type: 'string' }, only: { type: 'string' } }
})
if (values.prepare) {
  // For a git URL npm runs `prepare`, but not `prepack`. This variable has the path of a folder that it packs; it is
  // unset for `npm ci`, and no path for the link that `npx` makes to a checkout.
  if (isAbsolute(process.env['npm_package_resolved'] ?? '')) assemble(join(ROOT, 'package'))
} else {
  const release = resolve(ROOT, values.to ?? 'release')
  if (values.to === undefined) rmSync(release, { recursive: true, force: true })
  mkdirSync(release, { recursive: true })
  const assembled = join(release, '.package')
  assemble(assembled)
  if (values.only !== 'deb') {
    console.log(packHivemind(assembled, release))
    for (const name of ['api', 'role']) console.log(packLibrary(name, release))
  }
  if (values.only !== 'tarballs') {
    const { buildDebianPackage } = await import('../packaging/debian-package.ts')
    console.log(await buildDebianPackage(assembled, release) ?? 'no .deb: dpkg-deb is not installed')
  }
  rmSync(assembled, { recursive: true })
}
