/**
 * Goal: a cluster that release 0.1.7 has founded gets a producer's token, and updates a process, only after `upgrade
 * finish`. Method: a real voter of that release, which is then upgraded, and a member of this release.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { stopAgent, typeAt } from '../rig/fixtures/roles/ledger.ts'
import { expectOk, HIVEMIND, run, startSite, until } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'

const old = oldRelease(RELEASES['0.1.7'])
const skip = old === null && 'the history does not contain the commit'

/** A role with a process that is only watched, so nothing is left running. */
function writeRole(directory: string, pidFile: string): string {
  const path = join(directory, `${pidFile}.ts`)
  writeFileSync(
    path,
    `import { defineRole } from '@hivemind/role'
    import { z } from 'zod'
    export const role = defineRole({
      name: 'watch', version: '1.0.0', holders: 'one', config: z.object({}), select: () => 0, reconcile () {},
      processes: { db: { managed: false, check: { type: 'pid-file', path: '${join(directory, pidFile)}' } } }
    })`
  )
  return path
}

t.test(
  'producer tokens and updates of processes are refused through every node until upgrade finish',
  { skip },
  async t => {
    const site = await startSite({
      t,
      each: name => (name === 'a' && old !== null ? { hivemind: old.hivemind } : {}),
      nodes: { a: {}, b: { voter: false } }
    })
    const admin = expectOk(await typeAt(site, 'a', 'access-token create root --permission admin')).stdout.trim()
    const type = (node: string, line: string) =>
      run([...line.split(' '), '--data-dir', site.node(node).dataDir], HIVEMIND, { env: { HIVEMIND_TOKEN: admin } })
    const createAt = (node: string) => type(node, 'access-token create web --events signed-up')
    const refusal = { stdout: /^$/, stderr: /HIVE_UPGRADE_PENDING/ }
    t.match(await createAt('b'), refusal, 'while a runs 0.1.7')
    const enable = (pidFile: string): string => `role enable ${writeRole(site.directory, pidFile)} --on a --detach`
    for (const line of [enable('old'), 'process add watch --detach', enable('new')])
      expectOk(await typeAt(site, 'a', line))
    const updateAt = (node: string) => type(node, 'process update a.db-1')
    t.match(await updateAt('b'), { stderr: /HIVE_UPGRADE_PENDING/ }, 'an update while a runs 0.1.7')

    await stopAgent(site, 'a')
    await site.a.start()
    for (const { client } of site.nodes.values())
      await until('the upgrade of a', async () => (await client.members()).every(({ version }) => version !== '0.1.7'))
    for (const node of ['a', 'b']) t.match(await createAt(node), refusal, `at ${node}, before upgrade finish`)
    for (const node of ['a', 'b'])
      t.match(await updateAt(node), { stderr: /HIVE_UPGRADE_PENDING/ }, `an update at ${node}`)

    expectOk(await type('a', 'upgrade finish'))
    t.match(await createAt('b'), { code: 0, stdout: /^hma_web/ })
    t.match(await updateAt('b'), { code: 0, stdout: /update: 1 done/ })
  }
)
