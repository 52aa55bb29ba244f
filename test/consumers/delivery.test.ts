/**
 * Goal: consumers follow their role through moves, updates and restarts, and `role seek` moves them on and back.
 * Method: a voter and a plain member, with a role that books into files, under another account if the test runs as
 * root.
 */
import { chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { Ledger, order, stopAgent } from '../rig/fixtures/roles/ledger.ts'
import { startSite, until } from '../rig/index.ts'

const site = await startSite({ t, timeout: '60s', nodes: { a: {}, b: { voter: false } } })
chmodSync(site.directory, 0o755)
const ledger = new Ledger(site.directory, 'ledger')
const local = new Ledger(site.directory, 'local', 'every')
const enable = `role enable ${ledger.source}${process.getuid?.() === 0 ? ' --user nobody' : ''}`
const DROP_BOTH = '--accept skips:ledger/orders,skips:ledger/copies'

t.test('a consumer gets the events of its types from its start on', async t => {
  await order(site, 'a', 0)
  await site.a.run(`${enable} --on b`)
  await site.a.client.log.append({ type: 'shop.other', payload: 99 })
  await order(site, 'a', 1, 2)
  t.same(await ledger.through(2), [1, 2])
})

t.test('the next holder goes on from the checkpoint that a plain member has written', async t => {
  await ledger.through(2, 'copies')
  await stopAgent(site, 'b')
  await order(site, 'a', 3)
  await site.a.run('role update ledger --on a --yes')
  t.same(await ledger.through(3), [1, 2, 3])
  t.same(await ledger.through(3, 'copies'), [1, 2, 3])
})

t.test('an invalid payload stops only its consumer, until an admin skips it', async t => {
  const invalid = await order(site, 'a', 4, 'five')
  await order(site, 'a', 6)
  await ledger.through(6, 'copies')
  const stopped = await until('the stop', async () => {
    const { item } = await site.a.client.call('role-show', { params: { name: 'ledger' } })
    return item.here?.consumers?.find(({ state }) => state === 'invalid')
  })
  t.match(stopped, { name: 'orders', entry: invalid })
  await until('the problem', async () => {
    const { items } = await site.a.client.call('problem-list')
    return items.some(({ object }) => object === 'role/ledger/orders')
  })
  t.match((await site.a.try('why role/ledger')).stdout, 'has stopped at entry')
  t.match(await site.a.try('role seek ledger orders --to next'), { code: 6, stderr: 'use --yes to make orders' })
  t.match(await site.a.try('role seek ledger orders --to next --yes'), {
    code: 0,
    stdout: `from entry ${invalid + 1} on a`
  })
  t.same(await ledger.through(6), [1, 2, 3, 4, 6])
})

t.test('an update can remove the last consumer, and a rollback misses no event', async t => {
  ledger.write('1.1.0', '')
  await site.a.run(`role update ledger ${ledger.source} ${DROP_BOTH}`)
  t.match(await site.a.try('role seek ledger orders --to end --yes'), { code: 5, stderr: 'HIVE_CONSUMER_UNKNOWN' })
  await order(site, 'a', 7)
  await site.a.run('role update ledger --rollback')
  t.same(await ledger.through(7), [1, 2, 3, 4, 6, 7])
})

t.test('a consumer with a store replays events only after that is reset', async t => {
  const from = await order(site, 'a', 8)
  await ledger.through(8)
  const refused = await site.a.try('role seek ledger orders --to oldest --yes')
  t.match(refused, { code: 6, stderr: 'set its position to 0-000000000000' })
  t.equal(refused.stdout.trim(), `orders was not moved back on a: its store already has the events up to entry ${from}`)
  t.match(await site.a.try(`role seek ledger orders --to ${from} --yes`), {
    code: 6,
    stderr: `set its position to ${from - 1}-`
  })
  t.same(ledger.store().numbers, [1, 2, 3, 4, 6, 7, 8])
  ledger.reset()
  await site.a.run(`role seek ledger orders --to ${from} --yes`)
  t.same(await ledger.through(8), [8])
})

t.test('a move that makes no sense is refused', async t => {
  for (const [words, code, stderr] of [
    ['orders --to next', 6, 'not blocked by a specific entry'],
    ['orders --to 99999', 6, 'beyond the end'],
    ['nobody --to end', 5, 'role show ledger'],
    ['orders --to next', 6, 'role show ledger'],
    ['copies --to stored', 6, 'no resume function'],
    ['orders --to 1.5', 2, '--to needs'],
    ['orders --to end --node b', 2, 'b does not hold']
  ] as const)
    t.match(await site.a.try(`role seek ledger ${words} --yes`), { code, stderr }, words)
})

t.test('a replay from the oldest event goes back before the start, and leaves out a skipped event', async t => {
  ledger.reset()
  t.match(await site.a.try('role seek ledger orders --to oldest --yes'), { code: 0, stdout: 'from entry 1 on a' })
  t.same(await ledger.through(8), [0, 1, 2, 3, 4, 6, 7, 8])
})

t.test('a new consumer can begin with the oldest event', async t => {
  // In the same update, it would continue the work of the consumers that end.
  ledger.write('1.1.0', '')
  await site.a.run(`role update ledger ${ledger.source} ${DROP_BOTH}`)
  ledger.write(
    '1.2.0',
    `consumes: {
    archive: { from: 'oldest', events: { 'shop.ordered': z.unknown() }, apply: events => book('archive', events) }
  }`
  )
  await site.a.run(`role update ledger ${ledger.source}`)
  t.same(await ledger.through(8, 'archive'), [0, 1, 2, 3, 4, 'five', 6, 7, 8])
})

t.test('a role for every node keeps its position on the node', async t => {
  await site.a.run(`role enable ${local.source} --on b --detach`)
  await order(site, 'a', 9)
  await site.b.start()
  t.same(await local.through(9, 'copies'), [9], 'it starts where the node got the role, although that was down')
  t.match(await site.b.try('role seek local copies --to end --yes'), { stderr: 'HIVE_WRITE_DENIED' })
  await stopAgent(site, 'b')
  await order(site, 'a', 10)
  await site.b.start()
  t.same(await local.through(10, 'copies'), [9, 10])
})

t.test('log tail finds the latest events of a type behind other entries', async t => {
  const { client } = site.a
  await Promise.all(Array.from({ length: 30 }, () => client.log.append({ type: 'shop.other', payload: 0 })))
  await order(site, 'a', 11)
  const { items } = JSON.parse((await site.a.try('log tail --type shop.ordered -n 3 -o json')).stdout)
  t.strictSame(
    items.map(({ payload }: { payload: number }) => payload),
    [9, 10, 11]
  )
})

t.test('a node that was stopped during a rename continues under the new name', async t => {
  await local.through(11, 'copies')
  await stopAgent(site, 'b')
  await order(site, 'a', 12)
  const file = join(local.source, 'index.ts')
  writeFileSync(file, readFileSync(file, 'utf8').replace('copies: {', 'renamed: {').replace('1.0.0', '1.1.0'))
  await site.a.run(`role update local ${local.source}`)
  await site.b.start()
  const numbers = await local.through(12, 'copies').catch(async () => await site.a.run('role show local'))
  t.same(numbers, [9, 10, 11, 12])
})
