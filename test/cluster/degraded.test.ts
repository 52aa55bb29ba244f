/**
 * Goal: without a quorum nothing changes, every agent reports it and still serves what it knows; when one voter
 * returns, the others recover without a restart. Method: three real voters, two of which are killed.
 */
import t from 'tap'
import { Fleet, lite, run, until } from '../rig/fleet.ts'

const fleet = new Fleet()
t.teardown(() => fleet.stop())

t.test(
  'without two of three voters the cluster is degraded, refuses writes and serves reads until one returns',
  async t => {
    await fleet.voters(3)
    await fleet.join('d', 'a')
    const token = await fleet.token()
    const a = fleet.agent('a')
    await a.client.log.append({ type: 'test.before', payload: 1 })
    await fleet.kill('b')
    await fleet.kill('c')

    const append = await run(['log', 'append', '--type', 'test.refused', '{}', '--data-dir', a.dataDir])
    t.equal(append.code, 7, 'append exits with code 7')
    t.match(append.stderr, /HIVE_DEGRADED/)
    await until('a and d to say degraded', async () =>
      (await Promise.all([a, fleet.agent('d')].map(agent => agent.client.status()))).every(status => status.degraded)
    )

    const shown = await lite(['status', '--data-dir', a.dataDir])
    t.match(shown.stdout, /degraded/i, 'hivemind-lite reports it as degraded')
    t.equal((await run(['status', '--data-dir', a.dataDir])).code, 7)
    const read = await a.client.log.read({ from: 1, limit: 100, consistency: 'stale' })
    t.ok(
      read.items.some(row => row.type === 'test.before'),
      'known entries are served'
    )
    await t.rejects(
      a.client.log.read({ from: 1, limit: 1, consistency: 'linearizable' }),
      { code: 'HIVE_DEGRADED' },
      'a linearizable read is refused'
    )

    const { result } = await fleet.tryJoin('e', 'a', ['--token', token])
    t.equal(result.code, 7, 'a join is refused')
    t.match(result.stderr, /HIVE_DEGRADED/)

    await fleet.start('b')
    await until('a leader', async () => (await a.client.status()).leader)
    const again = await a.client.log.append({ type: 'test.after', payload: 2 })
    t.ok(again.index > 0)
    const members = await a.client.members()
    t.notOk(
      members.some(member => member.name === 'e'),
      'the refused node is no member'
    )
  }
)
