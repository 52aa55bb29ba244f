/** All packages are released together, so they have one version, and depend on exactly that of each other. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { versionedFiles, withVersion } from '../workspace-versions.ts'

const read = (file: string): string => readFileSync(join(import.meta.dirname, '..', '..', file), 'utf8')

t.test('every package has the version of the root', async t => {
  const { version } = JSON.parse(read('package.json')) as { version: string }
  for (const file of versionedFiles()) t.equal(withVersion(read(file), version), read(file), file)
})

t.test('a new version reaches our packages and no others', async t => {
  const before =
    '{ "name": "@hivemind/net",\n  "version": "0.1.0", "dependencies": { "@hivemind/base": "0.1.0", "ws": "0.1.0" } }'
  const after =
    '{ "name": "@hivemind/net",\n  "version": "0.1.1", "dependencies": { "@hivemind/base": "0.1.1", "ws": "0.1.0" } }'
  t.equal(withVersion(before, '0.1.1'), after)
})
