/**
 * Goal: after a power failure, the status does not count voters that are not back. Method: three real voters and a
 * plain
 * member are killed, and all but one voter start again.
 */
import t from 'tap'
import { lite, Site, until } from '../rig/index.ts'

const site = new Site({ t })

t.test('the status does not count a voter that is not back after a restart', async t => {
  await site.voters(3)
  await site.join('d', 'a')
  for (const name of ['a', 'b', 'c', 'd']) await site.node(name).kill()
  await Promise.all(['a', 'b', 'd'].map(name => site.node(name).start()))
  for (const name of ['a', 'b', 'd']) {
    const status = await until(`${name} to know a leader`, async () => {
      const found = await site.node(name).client.status()
      return found.leader === null || found.quorum.reachable < found.quorum.needed ? null : found
    })
    // Only the log tells whether a member has failed, and it may take half a minute.
    t.match(status.quorum, { voters: 3, reachable: 2, tolerates: 0 }, name)
    t.match((await site.node(name).try('status')).stdout, /(WARNING|CRITICAL).*leader [ab]/)
  }
  for (const name of ['a', 'b', 'd']) {
    await until(
      `the missing voter to be critical on ${name}`,
      async () => (await lite(['health', '--data-dir', site.node(name).dataDir])).code === 2
    )
  }
})
