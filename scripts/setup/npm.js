/** Compares `node_modules` with the lock file, and installs it anew. */
// @ts-check
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { runProgram } from './program.js'

/** An install script downloads it, so it is missing after `npm ci --ignore-scripts`. */
const NODE = 'node_modules/node/bin/node'

/** @param {string} path */
const readJson = path => JSON.parse(readFileSync(path, 'utf8'))

/**
 * @param {string} root - folder of the checkout
 * @returns {string[]} paths of packages that are absent, or have another version than the lock file says
 */
export function missingModules(root) {
  /** @type {Record<string, { version?: string, optional?: boolean, link?: boolean }>} */
  const locked = readJson(join(root, 'package-lock.json')).packages
  const missing = Object.entries(locked)
    .filter(([path, { version, optional, link }]) => {
      if (!path.includes('node_modules/')) return false
      const manifest = join(root, path, 'package.json')
      if (!existsSync(manifest)) return optional !== true // Optional ones are for other platforms.
      return link !== true && readJson(manifest).version !== version
    })
    .map(([path]) => path)
  return existsSync(join(root, NODE)) ? missing : [...missing, NODE]
}

/** @returns {Promise<void>} */
export async function installModules() {
  console.error('Installing the npm packages, among them Node 26, and building hivemind. This takes a few minutes.')
  // npm would warn that libraries need a newer Node than its own, although they run on the Node that it installs.
  const install = ['npm', 'ci', '--include=dev', '--no-audit', '--no-fund', '--loglevel=error']
  try {
    // The lock file has the hash of each package, so the registry need not confirm what npm has cached.
    await runProgram([...install, '--prefer-offline'])
  } catch {
    // A cached list of versions may be too old, and npm gives up when a connection breaks in the middle of a package.
    await runProgram(install)
  }
}
