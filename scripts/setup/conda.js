/** The programs of conda-forge that the long tests use, because Debian lacks them. Starts micromamba. */
// @ts-check
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runProgram } from './program.js'

const PREFIX = fileURLToPath(new URL('../../node_modules/.cache/seaweedfs', import.meta.url))

/** SeaweedFS, as an S3 server. */
export const WEED = join(PREFIX, 'bin/weed')

/** @returns {Promise<void>} */
export async function installS3Server () {
  if (existsSync(WEED)) return
  if (spawnSync('micromamba', ['--version']).error === undefined)
    await runProgram(['micromamba', 'create', '--quiet', '--yes', '-p', PREFIX, '-c', 'conda-forge', 'seaweedfs=4.18'])
  else console.error('Tests that need an S3 server are skipped. To run them, install micromamba.')
}
