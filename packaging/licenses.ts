/** The licenses of all libraries that a release contains, as their authors require it. Reads `node_modules`. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { readManifest } from './dependencies.ts'

/** Name, version and license text of each library, sorted by name. */
export const licensesOf = (folders: readonly string[]): string =>
  `${folders
    .map(describe)
    .sort()
    .join(`\n\n${'-'.repeat(80)}\n\n`)}\n`

function describe(folder: string): string {
  const { name, version, license = 'see its text' } = readManifest(folder)
  const files = readdirSync(folder)
    .filter(file => /^(licen[cs]e|copying|notice)/i.test(file))
    .sort()
  const texts = files.map(file => readFileSync(join(folder, file), 'utf8').trim())
  return [`${name} ${version}, license: ${license}`, ...texts].join('\n\n')
}
