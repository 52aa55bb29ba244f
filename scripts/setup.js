/**
 * The first step of `npm start` and `npm test`: installs what is missing, and prints nothing if all is there. With
 * --tests, --long-tests or --machine-tests that includes the packages of Debian for that suite. With --lab it first
 * checks that agents can run here. Starts npm, apt and micromamba.
 *
 * JavaScript without dependencies, because it runs in a fresh clone, also on an older Node.
 */
// @ts-check
import { installCondaPackages } from './setup/conda.js'
import {
  installLine,
  installPackages,
  LONG_PACKAGES,
  MACHINE_PACKAGES,
  missingPackages,
  QUICK_PACKAGES
} from './setup/debian.js'
import { installModules, missingModules } from './setup/npm.js'

/**
 * @param {readonly string[]} wanted
 * @returns {Promise<void>}
 */
async function setUpDebian(wanted) {
  const missing = missingPackages(wanted)
  if (missing.length === 0) return
  if (process.getuid?.() === 0) await installPackages(missing)
  else console.error(`Tests that need missing packages are skipped. To install them:\n  ${installLine(missing)}`)
}

/** @returns {Promise<void>} */
async function setUpModules() {
  if (missingModules('.').length > 0) await installModules()
  // It is kept in node_modules, which npm empties.
  if (process.argv.includes('--long-tests')) await installCondaPackages()
}

/** @returns {string | undefined} the name of this system, if Node 26 or the agent does not run on it */
function unsupportedSystem() {
  const { platform, arch } = process
  if (platform !== 'linux') return platform === 'darwin' ? 'macOS' : platform
  if (arch !== 'x64' && arch !== 'arm64') return `Linux on ${arch}`
  const { header } = /** @type {{ header: object }} */ (process.report.getReport())
  return 'glibcVersionRuntime' in header ? undefined : 'Linux without glibc'
}

const unsupported = process.argv.includes('--lab') ? unsupportedSystem() : undefined
if (unsupported !== undefined) {
  console.error(
    `npm start needs Linux with glibc on x64 or arm64; this is ${unsupported}. Nothing was installed.\n` +
      'Run it in a virtual machine or a container with Debian. See docs/reference/systems.md for what works here.'
  )
  process.exit(78)
}

// Side by side: npm mostly waits for its registry, and then builds on one core.
const results = await Promise.allSettled([
  setUpModules(),
  process.argv.includes('--tests') && setUpDebian(QUICK_PACKAGES),
  process.argv.includes('--long-tests') && setUpDebian(LONG_PACKAGES),
  process.argv.includes('--machine-tests') && setUpDebian(MACHINE_PACKAGES)
])
for (const result of results) {
  if (result.status === 'fulfilled') continue
  console.error(`setup failed: ${result.reason.message}. Its output above has the reason; then run this command again.`)
  process.exitCode = 1
}
