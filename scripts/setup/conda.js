/** The programs of conda-forge that the long tests use, because Debian lacks them. Starts micromamba. */
// @ts-check
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runProgram } from './program.js'

/** @param {string} name */
const prefixOf = name => fileURLToPath(new URL(`../../node_modules/.cache/${name}`, import.meta.url))

/** SeaweedFS, as an S3 server. */
export const WEED = join(prefixOf('seaweedfs'), 'bin/weed')
/** Debian 12 has restic 0.14, and Debian 13 has 0.18, which fails in other ways. */
export const NEW_RESTIC = join(prefixOf('restic'), 'bin/restic')
/** Checks the workflows for GitHub Actions. */
export const ACTIONLINT = join(prefixOf('actionlint'), 'bin/actionlint')

const PACKAGES = [
  { name: 'seaweedfs', version: '4.18', program: WEED },
  { name: 'restic', version: '0.18.1', program: NEW_RESTIC },
  { name: 'actionlint', version: '1.7.12', program: ACTIONLINT }
]

/** @returns {Promise<void>} */
export async function installCondaPackages() {
  for (const { name, version } of PACKAGES.filter(({ program }) => !existsSync(program))) {
    const words = ['create', '--quiet', '--yes', '-p', prefixOf(name), '-c', 'conda-forge', `${name}=${version}`]
    if (spawnSync('micromamba', ['--version']).error === undefined) await runProgram(['micromamba', ...words])
    else console.error(`Tests that need ${name} ${version} are skipped. To run them, install micromamba.`)
  }
}
