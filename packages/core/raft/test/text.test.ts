/** Runs the text tests in `text/`, most of them named after a section of the Raft paper or the thesis. */
import { readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { runFile } from '../../../../test/rig/fixtures/text-tests.ts'
import { Harness } from './fixtures/harness.ts'

const folder = fileURLToPath(new URL('text/', import.meta.url))

for (const name of readdirSync(folder)
  .filter(file => file.endsWith('.txt'))
  .sort()) {
  t.test(`${name} gives the expected output`, async t => {
    const harness = new Harness()
    runFile(
      folder + name,
      command => harness.perform(command),
      (found, expected, title) => t.equal(found, expected, title)
    )
  })
}
