/**
 * Goal: without a quorum nothing changes, every agent reports it and still serves what it knows; when one voter
 * returns, the others recover without a restart. Method: three real voters, two of which are killed.
 */
import t from 'tap'
import { lite, run, Site, until } from '../rig/index.ts'

const site = new Site({ t })

t.test(
  'without two of three voters the cluster is degraded, refuses writes and serves reads until one returns',
  async t => {
    await site.voters(3)
    await site.join('d', 'a')
    const token = await site.token()
    const a = site.a
    await a.client.log.append({ type: 'test.before', payload: 1 })
    await site.b.kill()
    await site.c.kill()

    const append = await run(['log', 'append', '--type', 'test.refused', '{}', '--data-dir', a.dataDir])
    t.equal(append.code, 7, 'append exits with code 7')
    t.match(append.stderr, /HIVE_DEGRADED/)
    await until('a and d to say degraded', async () =>
      (await Promise.all([a, site.d].map(agent => agent.client.status()))).every(status => status.degraded)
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

    const { result } = await site.tryJoin('e', 'a', ['--token', token])
    t.equal(result.code, 7, 'a join is refused')
    t.match(result.stderr, /HIVE_DEGRADED/)

    await site.b.start()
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
