/** The time for which members have been unreachable survives a restart; an unreadable file begins it again. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { index, nodeId } from '@hivemind/base'
import t from 'tap'
import { FailureAgeFile, readFailureAges } from '../../src/membership/failure-age-file.ts'

t.test('ages are saved when the agent stops, and read at its start', async t => {
  const directory = mkdtempSync(join(tmpdir(), 'hm-failures-'))
  t.teardown(() => rmSync(directory, { recursive: true, force: true }))
  t.same(readFailureAges(directory), [])
  const ages = [{ member: nodeId('d'), failed: index(12), ticks: 180_000 }]
  const file = new FailureAgeFile(directory, () => ages)
  file.start()
  await file.stop()
  t.same(readFailureAges(directory), ages)
  for (const text of ['', '{}', '[{"member":"d","failed":12,"ticks":-1}]', '[null]', '{"member":"d"}']) {
    writeFileSync(join(directory, 'failures.json'), text)
    t.same(readFailureAges(directory), [], text)
  }
})
