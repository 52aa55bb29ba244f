/**
 * Goal: a cluster that release 0.1.7 has founded gets a producer's token only after `upgrade finish`. Method: a real
 * voter of that release, which is then upgraded, and a member of this release.
 */
import t from 'tap'
import { stopAgent, typeAt } from '../consumers/ledger.ts'
import { expectOk, Fleet, HIVEMIND, run, until } from '../support/fleet.ts'
import { oldRelease, RELEASES } from '../support/old-release.ts'

const old = oldRelease(RELEASES['0.1.7'])
const skip = old === null && 'the history does not contain the commit'

t.test('a producer token is refused through every node until upgrade finish', { skip }, async t => {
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

  await stopAgent(fleet, 'a')
  await fleet.start('a')
  for (const { client } of fleet.agents.values())
    await until('the upgrade of a', async () => (await client.members()).every(({ version }) => version !== '0.1.7'))
  for (const node of ['a', 'b']) t.match(await createAt(node), refusal, `at ${node}, before upgrade finish`)

  expectOk(await type('a', 'upgrade finish'))
  t.match(await createAt('b'), { code: 0, stdout: /^hma_web/ })
})
