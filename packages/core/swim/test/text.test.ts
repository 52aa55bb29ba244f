/** Transcripts of one SWIM node: test/text/*.txt. REWRITE=1 writes them anew. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { replay } from './transcript.ts'

const folder = join(import.meta.dirname, 'text')

for (const name of readdirSync(folder).sort()) {
  test(`a node behaves as in ${name}`, t => {
    replay(join(folder, name), (found, expected, command) => {
      t.equal(found, expected, command)
    })
    t.end()
  })
}
