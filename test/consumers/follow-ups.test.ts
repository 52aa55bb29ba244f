/**
 * Goal: a chain of two roles takes each event once, although a store goes back or the cluster is restored, and a
 * consumer sees each change of the nodes. Method: real agents, and roles that record into SQLite.
 */
import { copyFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { Ledger } from '../rig/fixtures/roles/ledger.ts'
import { problemOf, Recorder } from '../rig/fixtures/roles/recorder.ts'
import { startSite, until } from '../rig/index.ts'

const site = await startSite({ t, timeout: '60s' })
const use = (name: string, node = 'a') => site.node(node).client.log.append({ type: 'used', payload: { name } })
const outage = site.path('outage')

const inventory = new Recorder(site, 'inventory', { events: 'NODES' })
const mailer = new Recorder(site, 'mailer', { events: '[BILLED]' })
const billing = new Recorder(site, 'billing', {
  events: '[USED]',
  handler: `context.append(BILLED, event.payload, { after: event })
    if (event.payload.name === 'bad' || process.getBuiltinModule('fs').existsSync('${outage}')) throw new Error('no')`,
  definition: `events: [USED, BILLED], asks: {
    report: sdk.defineAsk(z.object({ sequence: z.int() }), async (options, { append, lastSequence }) => {
      const both = await Promise.all([1, 2].map(() => append(USED, { name: 'r' + options.sequence }, options)))
      return [...both.map(one => one.repeated), await lastSequence(USED)].join()
    }, { needs: 'admin' })
  }`
})

/** @returns a function that puts the present store back */
function saveStore(): () => void {
  copyFileSync(billing.file, `${billing.file}.old`)
  return () => renameSync(`${billing.file}.old`, billing.file)
}

for (const { source } of [inventory, billing, mailer]) await site.a.run(`role enable ${source} --on a`)

t.test('a store that goes back while idle gets its events again, and no follow-up is repeated', async t => {
  await use('1')
  await billing.through('1')
  const goBack = saveStore()
  await use('2')
  await billing.through('2')
  goBack()
  t.match(
    (await problemOf(site, 'a', 'consumer-rewound', 'billing')).cause,
    /its store was rolled back, so it repeats entr(y|ies \d+ to) \d+/
  )
  t.equal(await billing.through('2'), 'used 1, used 2')
  await use('3')
  t.equal(await mailer.through('3'), 'billed 1, billed 2, billed 3')
})

t.test('a skip passes only its event, also in a replay', async t => {
  await billing.through('3')
  const goBack = saveStore()
  await use('4')
  const { index } = await use('bad')
  await use('5')
  await problemOf(site, 'a', 'consumer-failing', 'billing')
  t.match(await site.a.run('role seek billing all --to next --yes'), `from entry ${index + 1}`)
  await billing.through('5')
  goBack()
  t.equal(await billing.through('5'), 'used 1, used 2, used 3, used 4, used 5')
  t.equal(await mailer.through('5'), 'billed 1, billed 2, billed 3, billed 4, billed 5')
})

t.test('a numbered event takes effect once, and its result says which attempt that was', async t => {
  const report = (sequence: number) => site.a.try(`role ask billing report {"sequence":${sequence}}`)
  t.match((await report(1)).stdout, 'false,true,1')
  await site.a.run('role restart billing')
  t.match((await report(1)).stdout, 'true,true,1')
  t.match((await report(3)).stderr, 'sequence number 3, expected 2')
  t.match((await report(2)).stdout, 'false,true,2')
  t.match(await billing.through('r2'), /5, used r1, used r2$/)
})

t.test('a disabled consumer comes back with its store, but not with an empty one', async t => {
  const plain = new Ledger(site.directory, 'plain')
  plain.write('1.0.0', 'consumes: { all: { events: { used: z.unknown() }, apply () {} } }')
  await site.a.run(`role enable ${plain.source}`)
  for (const role of ['plain', 'mailer']) await site.a.run(`role disable ${role} --yes`)
  await site.a.run(`role enable ${mailer.source} --on a`)
  const { source } = new Recorder(site, 'plain', { events: '[USED]' })
  t.match(await site.a.try(`role enable ${source}`), { code: 6, stderr: 'initialPosition' })
})

t.test('a consumer sees nodes join, fail, return, be replaced and leave', async t => {
  await site.join('b', 'a')
  await site.b.kill()
  await inventory.through('failed b')
  await site.b.start()
  await inventory.through('returned b')
  await site.b.kill()
  await inventory.through('failed b')
  rmSync(site.b.dataDir, { recursive: true })
  await site.join('b', 'a', ['--replace', 'b'])
  await inventory.through('joined b')
  await site.b.run('leave --yes')
  const seen = (await inventory.through('left b')).replaceAll('node:', '')
  t.equal(seen, 'joined a, joined b, failed b, returned b, failed b, left b, joined b, left b')
})

t.test('a consumer stops if a restore has kept its position but lost its follow-up', async t => {
  const backup = site.path('cluster.hivebak')
  writeFileSync(outage, '')
  await use('6')
  await site.a.run(`backup save ${backup}`)
  rmSync(outage)
  await billing.through('6')
  await site.a.kill()
  const { address } = await site.add('n')
  await site.node('n').run('backup restore', backup, '--name', 'n', '--listen', address)
  await site.node('n').start()
  await until('a leader', async () => (await site.node('n').client.status()).leader)
  for (const role of ['inventory', 'billing']) await site.node('n').run(`node add n --role ${role}`)

  await site.node('n').run('role seek inventory all --to stored')
  t.match(await inventory.through('joined n'), /left b, node:left a, node:joined n$/)
  t.match(await site.node('n').try('role seek billing all --to stored'), { code: 10, stdout: 'not all in this log' })
  await use('7', 'n')
  await site.node('n').run('role seek billing all --to next --yes')
  t.match(await billing.through('7'), /r2, used 6, used 7$/)
})
