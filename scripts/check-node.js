/**
 * Checks the Node that `npm ci` brings for development. The package `node` downloads it with an install script, so the
 * lock file has no hash of it. `prepare` runs this with the Node that runs npm, before anything uses the other one.
 *
 * JavaScript, because older releases of Node run it.
 */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'

/** SHA-256 of `bin/node` in the packages `node-PLATFORM-ARCHITECTURE` of the version in package.json. */
const HASHES = {
  'linux-x64': '6ed25b3b5f44fc7cc4802bd4e71535b0a55a0b693f4d60c7f134b0ee06042a33',
  'linux-arm64': '62ef2e996f2243b00e542354359321a1fad6325906847ae49f6df1db3c2b5f5b'
}

const [, , root = '.'] = process.argv
const path = join(root, 'node_modules/node/bin/node')
const expected = HASHES[`${process.platform}-${process.arch}`]

if (expected !== undefined && existsSync(path)) {
  const found = createHash('sha256').update(readFileSync(path)).digest('hex')
  if (found !== expected) {
    rmSync(path)
    process.stderr.write(
      `${path} had the SHA-256 ${found}, expected ${expected}, and was deleted. ` +
        'If you changed the version of node in package.json, write its hashes into scripts/check-node.js; ' +
        'otherwise somebody changed the download, or it is damaged: run npm ci again.\n'
    )
    process.exitCode = 1
  }
}
