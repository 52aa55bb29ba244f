/**
 * Goal: a database whose standby has taken its place takes no write when its node boots alone, unless an admin says so.
 * Method: PostgreSQL on three real nodes, which lose their agents, containers and mounts. `SWEEP=all` adds a restart of
 * the agent without a quorum, and a power cut of all nodes without a promotion.
 *
 * Roles: deployer, hypervisor, nginx.
 */
import t from 'tap'
import { mounts } from '../../packages/roles/hypervisor/src/hypervisor/volumes/mounts.ts'
import { Bank } from '../rig/fixtures/database/bank.ts'
import { Standby, VOLUME } from '../rig/fixtures/database/standby.ts'
import { Cleanup, enterOwnNetwork, runSystem, unavailable, until } from '../rig/index.ts'
import { appsUnavailable, bringBack, HOSTS, loseNode } from '../rig/steps/applications.ts'

const skip = appsUnavailable() || unavailable('pgbench', 'btrfs', 'restic')
if (skip === false) enterOwnNetwork()

/** Longer than a volume without a standby waits for the log. */
const WATCH_MS = 35_000

async function cutPower({ site }: Bank, hosts: readonly string[]): Promise<void> {
  const running = hosts.filter(host => site.node(host).pid !== 0)
  await Promise.all(running.map(async host => await loseNode(site, host)))
  for (const host of hosts) {
    const below = `${site.node(host).dataDir}/`
    for (const { point } of mounts().toReversed()) if (point.startsWith(below)) runSystem('umount', '--lazy', point)
  }
}

async function boot({ site }: Bank, hosts: readonly string[]): Promise<void> {
  await Promise.all(hosts.map(async host => await bringBack(site, host)))
}

const problemOf = async (bank: Bank, wanted: string) =>
  await until(wanted, async () => (await bank.agent.call('problem-list')).items.find(({ type }) => type === wanted))

await t.test('a database with a standby', { skip }, async t => {
  const cleanup = new Cleanup()
  t.teardown(() => cleanup.run())
  const bank = await Bank.start(cleanup, { standby: '5s', size: '256m' }, 1)
  const { site } = bank
  const standby = new Standby(bank)
  const old = await standby.caughtUp()
  const others = HOSTS.filter(host => host !== old.node)
  const write = async (): Promise<string> => await bank.query('INSERT INTO deposits VALUES (-1) RETURNING number')
  const awaitDatabase = async (): Promise<string> =>
    await until('the database', async () => await bank.query('SELECT 1'))

  await t.test('takes no write when its old node boots alone after a promotion', async t => {
    await bank.avoidDatabaseNode()
    await cutPower(bank, [old.node])
    await standby.awaitProblem('volume-lost')
    await bank.hivemind('volume', 'promote', VOLUME, '--yes')
    await bank.served()
    await cutPower(bank, others)
    await boot(bank, [old.node])
    bank.entrance = old.node
    const { since } = await problemOf(bank, 'volume-unconfirmed')
    await until(() => bank.databaseNodes().length > 0 || Date.now() > Date.parse(since) + WATCH_MS)
    t.same(bank.databaseNodes(), [])
    await t.rejects(write())
    t.match((await site.try('status')).stdout, /without a quorum.* would be lost.*hivemind volume confirm bank_data/)
  })

  await t.test('starts there without a quorum when an admin says so', async t => {
    t.equal((await site.try('volume confirm bank_date')).code, 5)
    t.match(await site.run('volume confirm', VOLUME), /will start .* will be missing/)
    await awaitDatabase()
  })

  if (process.env['SWEEP'] === 'all') {
    await t.test('goes on while its agent restarts without a quorum', async t => {
      const sql = 'SELECT pg_postmaster_start_time()'
      const startedAt = await bank.query(sql)
      await site.node(old.node).kill()
      await boot(bank, [old.node])
      await problemOf(bank, 'no-quorum')
      t.equal(await until(async () => await bank.query(sql)), startedAt)
    })
  }

  await t.test('returns with the quorum, and the old disk tells when it was written', async t => {
    const writtenAt = Date.now()
    t.equal(await write(), '-1')
    await boot(bank, others)
    await standby.awaitKept(old)
    await bank.served()
    t.same(await bank.audit(), [])
    const { cause, remedy } = await problemOf(bank, 'kept-disks')
    const [, from = '', to = ''] = /written after their replacement, between (\S+) and (\S+Z)/.exec(cause) ?? []
    t.ok(Date.parse(from) < writtenAt && writtenAt < Date.parse(to), cause)
    const [, command = ''] = /hivemind (volume adopt .*?) NAME/.exec(remedy) ?? []
    await bank.hivemind(...command.split(' '), 'late')
    t.match(await bank.hivemind('volume', 'list'), /^late /m)
  })

  if (process.env['SWEEP'] === 'all') {
    await t.test('returns by itself after a power cut of all nodes, although its own boots first', async t => {
      const { node } = await standby.volume()
      await cutPower(bank, HOSTS)
      await boot(bank, [node])
      bank.entrance = node
      await problemOf(bank, 'volume-unconfirmed')
      await boot(bank, HOSTS.filter(host => host !== node).slice(0, 1))
      await bank.served()
      t.same(await bank.audit(), [])
    })
  }
})
