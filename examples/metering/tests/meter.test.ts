/** The meter reports each connection once, whatever happens to its answers, its process, its file or the cluster. */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { USAGE } from '@hivemind/example-metering'
import { type Harness, harness } from '@hivemind/role/harness'
import { role } from '../meter/index.ts'

const TIMEOUT = { code: 'HIVE_TIMEOUT', message: 'no answer' }

const reported = (cluster: Harness): number[] => cluster.appended(USAGE).map(({ connections }) => connections)

/** Run the meter while the kernel's counter has this value. */
async function measure(cluster: Harness, total: number, boot = 'first'): Promise<void> {
  const procfs = String(cluster.config['procfs'])
  await writeFile(join(procfs, 'sys/kernel/random/boot_id'), boot)
  await writeFile(join(procfs, 'net/snmp'), `Tcp: ActiveOpens PassiveOpens\nTcp: 7 ${total}\n`)
  await cluster.settled()
  await cluster.run('every.measure')
}

/** A meter that started at 100, and has reported one connection. */
async function start(t: TestContext): Promise<Harness> {
  const procfs = await mkdtemp(join(tmpdir(), 'meter-'))
  t.after(() => rm(procfs, { recursive: true }))
  for (const folder of ['net', 'sys/kernel/random']) await mkdir(join(procfs, folder), { recursive: true })
  const cluster = harness(role, { config: { procfs, file: join(procfs, 'meter.json') } }).grant()
  for (const total of [100, 101]) await measure(cluster, total)
  return cluster
}

test('an idle node reports nothing, and a reboot restarts the count', async t => {
  const cluster = await start(t)
  await measure(cluster, 101)
  await measure(cluster, 150, 'second')
  assert.deepEqual(reported(cluster), [1, 150])
})

for (const lost of ['request', 'answer']) {
  test(`a report is appended once after a lost ${lost} and a crash`, async t => {
    const cluster = await start(t)
    await assert.rejects(measure(cluster.refuseWith(TIMEOUT, lost === 'answer'), 103), /no answer/)
    await measure(cluster.refuseWith(null).restart(), 106)
    assert.deepEqual(reported(cluster), [1, 2, 3])
  })
}

test('a meter that has lost its file continues, and reports nothing twice', async t => {
  const cluster = await start(t)
  await rm(String(cluster.config['file']))
  for (const total of [110, 112]) await measure(cluster, total)
  assert.deepEqual(reported(cluster), [1, 2])
})

test('a pending report reaches a cluster that was restored from an older backup', async t => {
  const cluster = await start(t)
  await assert.rejects(measure(cluster.refuseWith(TIMEOUT), 103), /no answer/)
  const restored = harness(role, { config: cluster.config }).grant()
  await measure(restored, 106)
  assert.deepEqual(reported(restored), [2, 3])
})
