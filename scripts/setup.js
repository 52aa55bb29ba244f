/**
 * The first step of `npm start` and `npm test`: installs what is missing, and prints nothing if all is there. With
 * --tests that includes packages of Debian. Starts npm and apt.
 *
 * JavaScript without dependencies, because it runs in a fresh clone on Node 20.
 */
// @ts-check
import { installLine, installPackages, missingPackages } from './setup/debian.js'
import { installModules, missingModules } from './setup/npm.js'

/** @returns {Promise<void>} */
async function setUpDebian () {
  const missing = missingPackages()
  if (missing.length === 0) return
  if (process.getuid?.() === 0) await installPackages(missing)
  else console.error(`Tests that need missing packages are skipped. To install them:\n  ${installLine(missing)}`)
}

// Side by side: npm mostly waits for its registry, and then builds on one core.
const results = await Promise.allSettled([
  missingModules('.').length > 0 && installModules(),
  process.argv.includes('--tests') && setUpDebian()
])
for (const result of results) {
  if (result.status === 'fulfilled') continue
  console.error(`setup failed: ${result.reason.message}. Its output above has the reason; then run this command again.`)
  process.exitCode = 1
}
