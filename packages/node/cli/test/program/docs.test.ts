import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { cliPage } from '../../src/program/docs.ts'

t.test('docs/reference/cli.md matches the commands; npm run docs -- --fix updates it', async t => {
  t.equal(readFileSync(join(import.meta.dirname, '../../../../../docs/reference/cli.md'), 'utf8'), await cliPage())
})
