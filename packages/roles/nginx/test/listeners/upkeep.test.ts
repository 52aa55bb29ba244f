/** Which missing files are a reason to start nginx anew. */
import { writeFileSync } from 'node:fs'
import t from 'tap'
import { FILES } from '../../src/files.ts'
import { missingFiles } from '../../src/program/upkeep.ts'

t.test('nginx needs the relay only if its configuration names it', async t => {
  const before = process.cwd()
  process.chdir(t.testdir({ [FILES.config]: `listen unix:${FILES.control};` }))
  t.teardown(() => process.chdir(before))
  t.strictSame(missingFiles(), [FILES.control, FILES.pid])
  writeFileSync(FILES.config, `listen unix:${FILES.relay};`, { flag: 'a' })
  t.strictSame(missingFiles(), [FILES.control, FILES.relay, FILES.pid])
})
