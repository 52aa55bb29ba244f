/** A restore of the cluster from a damaged repository, with the real restic. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Context } from '@hivemind/command'
import { CLUSTER_BACKUP_FILE } from '@hivemind/contracts'
import { findProgram } from '@hivemind/system'
import { clusterAccess, restic } from '@hivemind/system/restic'
import t from 'tap'
import { download } from '../../src/client/restore.ts'

const skip = findProgram('restic') === undefined && 'needs restic'
const KEY = 'hmr_test'

t.test('a restore falls back to an earlier backup only if that is accepted', { skip }, async t => {
  const cwd = t.testdir()
  const repository = { location: join(cwd, 'repository'), keys: {} }
  const accessOf = (generation: number) => clusterAccess(repository, KEY, generation)
  for (const generation of [1, 2]) {
    writeFileSync(join(cwd, CLUSTER_BACKUP_FILE), `backup ${generation}`)
    await restic(accessOf(generation), ['init'])
    await restic(accessOf(generation), ['backup', CLUSTER_BACKUP_FILE], { cwd })
  }
  const restore = async (...accepted: readonly string[]): Promise<string> => {
    const context = {
      io: { stop: new AbortController().signal, stdin: {}, stderr: {}, env: {} },
      output: { form: 'json' },
      progress: { step() {}, print() {}, hint() {}, warn() {} },
      accepted: new Set(accepted)
    } as unknown as Context
    await download(context, repository, KEY, join(cwd, 'fetched'))
    return readFileSync(join(cwd, 'fetched'), 'utf8')
  }
  t.equal(await restore(), 'backup 2')

  rmSync(join(accessOf(2).repository, 'index'), { recursive: true })
  await t.rejects(restore(), { code: 'HIVE_LOSS_REFUSED' })
  t.equal(await restore('skips:damaged-backups'), 'backup 1')
})
