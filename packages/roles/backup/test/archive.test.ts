/** Single files from a snapshot that a hypervisor may have forged, with the real restic. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { VOLUME_BACKUP } from '@hivemind/contracts'
import { findProgram } from '@hivemind/system'
import { restic } from '@hivemind/system/restic'
import t from 'tap'
import { archiveOf } from '../src/files/archive.ts'

const skip = findProgram('restic') === undefined && 'needs restic'

t.test('a compressed archive in a snapshot is refused', { skip }, async t => {
  const { root, content, rest } = VOLUME_BACKUP
  const cwd = t.testdir({ [root]: { [content]: { file: 'text' } } })
  const access = { repository: join(cwd, 'repository'), password: 'secret', keys: {} }
  writeFileSync(join(cwd, rest), gzipSync(execFileSync('tar', ['-c', content], { cwd: join(cwd, root) })))
  await restic(access, ['init'])
  await restic(access, ['backup', root, rest], { cwd })
  await t.rejects(archiveOf({ access, snapshot: 'latest', options: {} }, []).next(), /the archive is compressed/)
})
