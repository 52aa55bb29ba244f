/**
 * `npm run interfaces -- DIRECTORY [CHECKOUT]`: writes what users and their programs can see of hivemind into text
 * files, so that `diff -r` shows whether a refactoring has changed it.
 *
 * CHECKOUT is another installed and built checkout; the default is this one. Needs root, for a node with containers.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { enterOwnNetwork } from '../test/rig/hosts/network.ts'
import { exportedNames, helpTexts, openapiDocument, packageIn } from './interfaces/declarations.ts'
import { commandOutputs } from './interfaces/outputs.ts'
import { buildPackages } from './testing/build.ts'

const [directory, other] = process.argv.slice(2)
if (directory === undefined) {
  console.error('usage: npm run interfaces -- DIRECTORY [CHECKOUT]')
  process.exit(64)
}
enterOwnNetwork()
const checkout = resolve(other ?? join(import.meta.dirname, '..'))
if (other === undefined) buildPackages(checkout)

mkdirSync(directory, { recursive: true })
writeFileSync(join(directory, 'help.txt'), await helpTexts(checkout))
writeFileSync(join(directory, 'openapi.json'), await openapiDocument(checkout))
writeFileSync(join(directory, 'exports.txt'), exportedNames(checkout))
writeFileSync(join(directory, 'outputs.txt'), await commandOutputs(join(packageIn(checkout, 'cli'), 'bin/hivemind.js')))
