/**
 * Goal: a garbled lock file neither stops backups nor counts as lost data. Method: both releases of the real restic.
 *
 * Roles: backup.
 */
import { hash, randomBytes } from 'node:crypto'
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDamaged, restic } from '@hivemind/system/restic'
import t from 'tap'
import { resticStore } from '../../packages/roles/backup/src/store.ts'
import { newResticUnavailable, RESTICS, resticSwitch } from '../rig/programs/damage.ts'

const directory = t.testdir()
const useRestic = resticSwitch(join(directory, 'programs'))

for (const [index, which] of RESTICS.entries()) {
  t.test(`with restic ${which}, garbled locks are removed`, { skip: newResticUnavailable() }, async t => {
    useRestic(which)
    const access = { repository: join(directory, String(index)), password: 'secret', keys: {} }
    const store = resticStore(directory)(access, new AbortController().signal)
    const backUp = async () => await restic(access, ['--json', 'backup', '--stdin'], { input: ['rows'] })
    await store.create()
    const locks = join(access.repository, 'locks')
    const noise = randomBytes(160)
    for (const name of [hash('sha256', noise), 'a'.repeat(64)]) writeFileSync(join(locks, name), noise)
    t.notOk(await backUp().then(() => false, isDamaged))
    await store.unlock()
    t.strictSame(readdirSync(locks), [])
    await t.resolves(backUp())
  })
}
