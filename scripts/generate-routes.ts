/**
 * The part of `npm run generate` that writes the tables of the API's routes; `npm run docs` reports outdated tables.
 *
 * It is a program of its own because the programs that write the manual import these tables.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { routeTables } from './docs/code/route-tables.ts'

const root = join(import.meta.dirname, '..')

for (const [path, text] of await routeTables(root)) {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), text)
}
