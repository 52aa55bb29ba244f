/**
 * Goal: a cluster that release 0.1.7 has founded gets a producer's token, and updates a process, only after `upgrade
 * finish`. Method: a real voter of that release, which is then upgraded, and a member of this release.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { stopAgent, typeAt } from '../rig/fixtures/roles/ledger.ts'
import { expectOk, Fleet, HIVEMIND, run, until } from '../rig/fleet.ts'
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
    const fleet = new Fleet({}, name => (name === 'a' && old !== null ? { hivemind: old.hivemind } : {}))
    t.teardown(async () => await fleet.stop())
    await fleet.init('a')
    await fleet.join('b', 'a')
    const admin = expectOk(await typeAt(fleet, 'a', 'access-token create root --permission admin')).stdout.trim()
    const type = (node: string, line: string) =>
      run([...line.split(' '), '--data-dir', fleet.agent(node).dataDir], HIVEMIND, { env: { HIVEMIND_TOKEN: admin } })
    const createAt = (node: string) => type(node, 'access-token create web --events signed-up')
    const refusal = { stdout: /^$/, stderr: /HIVE_UPGRADE_PENDING/ }
    t.match(await createAt('b'), refusal, 'while a runs 0.1.7')
    const enable = (pidFile: string): string => `role enable ${writeRole(fleet.directory, pidFile)} --on a --detach`
    for (const line of [enable('old'), 'process add watch --detach', enable('new')])
      expectOk(await typeAt(fleet, 'a', line))
    const updateAt = (node: string) => type(node, 'process update a.db-1')
    t.match(await updateAt('b'), { stderr: /HIVE_UPGRADE_PENDING/ }, 'an update while a runs 0.1.7')

    await stopAgent(fleet, 'a')
    await fleet.start('a')
    for (const { client } of fleet.agents.values())
      await until('the upgrade of a', async () => (await client.members()).every(({ version }) => version !== '0.1.7'))
    for (const node of ['a', 'b']) t.match(await createAt(node), refusal, `at ${node}, before upgrade finish`)
    for (const node of ['a', 'b'])
      t.match(await updateAt(node), { stderr: /HIVE_UPGRADE_PENDING/ }, `an update at ${node}`)

    expectOk(await type('a', 'upgrade finish'))
    t.match(await createAt('b'), { code: 0, stdout: /^hma_web/ })
    t.match(await updateAt('b'), { code: 0, stdout: /update: 1 done/ })
  }
)
