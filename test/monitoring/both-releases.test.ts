/**
 * Goal: a team's role with plain problems, mutes and the labels that alert rules match work in a cluster of this
 * release and 0.1.4. Method: a voter and a non-voter of each release; the role is the one from the tests of 0.1.4.
 */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'
import { Site, until } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'

const old = oldRelease(RELEASES['0.1.4'])
const skip = old === null && 'the history does not have release 0.1.4'

t.test('both releases list, label and mute the plain problems of a role alike', { skip }, async t => {
  if (old === null) return
  const site = new Site({ t, each: name => (name.startsWith('old') ? { hivemind: old.hivemind } : {}) })
  await site.init('old')
  await site.join('new', 'old', ['--voter'])
  for (const name of ['old-member', 'new-member']) await site.join(name, 'old')
  const role = join(old.root, 'packages/sdk/role/test/fixtures/reporting-role.ts')
  await site.node('old').run(`role enable ${role} --on old-member,new-member --timeout 60s`)
  await site.node('old').run('resource create fault pump1')

  async function expectEverywhere(severity: string, reason?: string): Promise<void> {
    for (const { name, client } of site.nodes.values()) {
      const { remedy, muted } = await until(
        `the problem as ${severity} on ${name}`,
        async () =>
          (await client.call('problem-list')).items.find(
            one => one.type === 'leak' && one.nodeCount === 2 && one.severity === severity
          ),
        60_000
      )
      t.strictSame([remedy, muted?.reason], ['Close the valve.', reason], name)
    }
    for (const voter of ['old', 'new']) {
      const socket = join(site.node(voter).dataDir, 'agent.sock')
      t.match(
        String(execFileSync('curl', ['-s', '--unix-socket', socket, 'http://localhost/metrics'])),
        `hivemind_problem{role="fault-finder",type="leak",object="fault/pump1",severity="${severity}"} 1\n`,
        voter
      )
    }
  }

  await expectEverywhere('critical')
  for (const [one, other] of [
    ['old', 'new'],
    ['new', 'old']
  ] as const) {
    await site.node(one).run('problems mute fault/pump1 --for 1h --reason known')
    await expectEverywhere('info', 'known')
    await site.node(other).run('problems unmute fault/pump1')
    await expectEverywhere('critical')
  }
})
