/**
 * Goal: the usage events of the accounts role wait for `upgrade finish`, and until then a node can go back. Method: a
 * voter and a plain member of release 0.1.7, with the saved counts of a former proxy.
 *
 * Roles: ssh-proxy.
 */
import { SSH_USAGE } from '@hivemind/contracts'
import { monthOf } from '@hivemind/system'
import t, { type Test } from 'tap'
import { ROOT } from '../../packaging/assemble.ts'
import { Site, until } from '../rig/index.ts'
import { Installations, type Release } from '../rig/installations.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'

const old = oldRelease(RELEASES['0.1.7'])
const skip = old === null && 'the history does not contain the commit'
const MONTH = monthOf(Date.now())

const site: Site = new Site({ t, timeout: '60s', each: name => ({ hivemind: programs.hivemind(name) }) })
const programs = new Installations(site.directory)

async function install(node: string, release: Release): Promise<void> {
  const versionOf = async (): Promise<string | undefined> =>
    (await site.a.client.members()).find(({ name }) => name === node)?.version
  const before = await versionOf()
  programs.install(node, release)
  for (const verb of ['stop', 'start']) await site.node(node).run('agent', verb)
  site.node(node).adoptAgent()
  await until(`the release of ${node}`, async () => (await versionOf()) !== before)
  await until('the accounts role', async () => /eve/.test(await site.a.run(`user usage --month ${MONTH}`)))
}

/** Another setting can be changed, and that change does not open the way for the new one. */
async function refusesSetting(t: Test, megabits: number): Promise<void> {
  await site.a.run(`role update accounts --set megabitsMax=${megabits}`)
  const { stderr } = await site.a.try('role update accounts --set usageEvents=1s')
  t.match(stderr, /"usageEvents" of accounts is new in release 0\.1\.8, .* run: hivemind upgrade finish/)
}

t.test('the setting is refused until the upgrade is finished, and then works', { skip }, async t => {
  await programs.assemble('old', old?.root ?? '')
  await programs.assemble('new', ROOT)
  for (const node of ['a', 'b']) programs.install(node, 'old')
  await site.init('a')
  await site.join('b', 'a')
  await site.a.run('role enable accounts')
  const counts = { node: 'former', at: Date.now(), users: [['eve', 42, { [`${MONTH}-01`]: 42 }]] }
  await site.a.run(`resource create ssh-usage former.0 -d ${JSON.stringify(counts)}`)

  await install('a', 'new')
  await refusesSetting(t, 100)
  const forged = await site.a.try(`log append --type ${SSH_USAGE.type} {"totals":[]}`)
  t.match(forged.stderr, 'may be appended only by the accounts role')
  await install('b', 'new')
  await refusesSetting(t, 200)

  await install('a', 'old')
  await install('a', 'new')
  t.match(await site.a.run('upgrade finish'), 'updated accounts')
  await site.a.run('role update accounts --set usageEvents=1s')
  const { payload } = await until(
    'an event',
    async () => (await site.a.json(`log tail --type ${SSH_USAGE.type}`)).items[0]
  )
  t.strictSame(payload, { totals: [{ user: 'eve', month: MONTH, bytes: 42 }] })
})
