/**
 * The first step of `prepare`: makes `npm install -g GIT-URL` work, and does nothing in other installations.
 *
 * npm prepares its temporary clone with a nested `npm install`, which inherits `--global`. That command installs no
 * dependencies, and replaces the package's global folder with a link to the clone, which npm deletes at the end.
 *
 * JavaScript without dependencies, because it runs in a fresh clone, also on an older Node.
 */
// @ts-check
import { lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs'
import { isAbsolute, join } from 'node:path'
import { installModules, missingModules } from './npm.js'

/** These describe the global installation, and would mislead an npm that installs into the clone. */
const OF_OUTER_NPM = /^npm_(config_(global|location|force|allow_scripts)|package_resolved)$/

/** @param {string} folder - where npm is about to unpack the package */
function replaceLinkToClone(folder) {
  if (lstatSync(folder, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return
  if (realpathSync(folder) !== realpathSync('.')) return
  unlinkSync(folder)
  mkdirSync(folder)
}

const { env } = process
if (env['npm_config_global'] === 'true' || env['npm_config_location'] === 'global') {
  // Only then is the checkout packed. The link that `npm install -g .` makes must stay.
  if (isAbsolute(env['npm_package_resolved'] ?? ''))
    replaceLinkToClone(join(env['npm_config_global_prefix'] ?? '', 'lib/node_modules/hivemind'))
  for (const name of Object.keys(env)) if (OF_OUTER_NPM.test(name)) delete env[name]
  if (missingModules('.').length > 0) await installModules()
}
