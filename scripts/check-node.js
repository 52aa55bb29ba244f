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
  'linux-x64': '33a44002e9325102d5c6b62ded489d780fa5de598991538bc3c83187718ce48f',
  'linux-arm64': 'b8f5804352b9aa4f85b08680b5f0f9d98b3fa1f8962ba6666b81bc9d4e1bc04d'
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
