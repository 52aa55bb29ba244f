/**
 * PostgreSQL under pgbench on three nodes, with backups to a real S3 server. It measures the write rate before and
 * after the volume is protected, and what clients notice of backups. Then the database's node is lost, and then all
 * nodes are. Options: --backups N (10), --scale N (10) as for pgbench. With --growth it instead backs up and restores
 * 2,000 files and then 20,000, which may take ten times as long, and half as much memory again in any of our processes.
 *
 * No request may fail during the backups, and no transaction may take longer than a second. After each loss, all that
 * was confirmed before the backup must be there, and pg_amcheck must pass. Needs root, and what the long tests install.
 */
import { readFileSync, renameSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { formatSize } from '@hivemind/system'
import { Backups } from '../../test/rig/fixtures/database/backups.ts'
import { Bank, serviceText } from '../../test/rig/fixtures/database/bank.ts'
import { Cleanup, enterOwnNetwork, runSystem, until } from '../../test/rig/index.ts'
import { bringBack, HOSTS, loseNode } from '../../test/rig/steps/applications.ts'
import { loadAverageText } from '../measure/comparison.ts'

const LONGEST_MS = 1_000
const { values } = parseArgs({
  options: {
    backups: { type: 'string', default: '10' },
    scale: { type: 'string', default: '10' },
    growth: { type: 'boolean' }
  }
})
const count = Number(values.backups)
const scale = Number(values.scale)
if (![count, scale].every(one => Number.isInteger(one) && one >= 1)) throw new Error('expected whole numbers from 1')

function report(summary: string, errors: readonly string[]): void {
  console.log([summary, ...errors.slice(0, 10).map(error => `  MISSED: ${error}`)].join('\n'))
  if (errors.length > 0) process.exitCode = 1
}

const secondsSince = (startMs: number): string => `${((performance.now() - startMs) / 1_000).toFixed(1)} s`

async function protect(bank: Bank): Promise<void> {
  const measure = async (): Promise<number> =>
    Number(/^tps = (\d+)/m.exec(await bank.client('pgbench', ['--no-vacuum', '--client=4', '--time=10']))?.[1])
  const plain = await measure()
  await bank.apply({ backup: 'hourly' })
  await bank.served()
  const errors = await bank.audit()
  const rate = await measure()
  report(`transactions a second: ${plain} on ext4, ${rate} protected (${(rate / plain).toFixed(2)} x)`, errors)
  await bank.query('CHECKPOINT')
}

async function backUpUnderLoad(bank: Bank, backups: Backups): Promise<void> {
  /** What PostgreSQL has written to its log and its tables so far. */
  const written = async (): Promise<number> =>
    Number(
      await bank.query(`SELECT pg_current_wal_lsn() - '0/0' +
    8192 * (buffers_checkpoint + buffers_clean + buffers_backend) FROM pg_stat_bgwriter`)
    )
  const { bytes } = await backups.take()
  const stored = (): number => Number.parseInt(runSystem('du', '--bytes', '--summarize', backups.s3.directory), 10)
  const before = { written: await written(), stored: stored() }
  let added = 0
  const service = await bank.underLoad(async () => {
    for (let nth = 0; nth < count; nth++) added += (await backups.take()).addedBytes
  })
  report(`${count} backups: ${serviceText(service)}`, [
    ...service.failures,
    ...(service.longestMs > LONGEST_MS ? ['a transaction took longer than a second'] : [])
  ])
  const [changed, sent] = [(await written()) - before.written, stored() - before.stored].map(one => formatSize(one))
  console.log(`of a volume with ${formatSize(bytes)}, the database wrote ${changed}`)
  console.log(`the S3 server has grown by ${sent}; before compression, the backups added ${formatSize(added)}`)
  console.log(loadAverageText())
}

/** @returns the moment that the backup shows */
async function lastBackup(bank: Bank, backups: Backups): Promise<number> {
  let atMs = 0
  await bank.underLoad(async () => {
    atMs = (await backups.take()).at
  })
  return atMs
}

async function loseDatabaseNode(bank: Bank, backups: Backups): Promise<void> {
  const { site } = bank
  const node = await bank.avoidDatabaseNode()
  const atMs = await lastBackup(bank, backups)
  await loseNode(site, node)
  await until('the report of the loss', async () => /unreachable/.test(await site.run('member list')))
  const startMs = performance.now()
  await site.run('app restore bank --yes')
  await bank.served()
  report(`${node} is lost: the site serves ${secondsSince(startMs)} after app restore began`, await bank.audit(atMs))
  await bringBack(site, node)
  const seen = new Set<string>()
  const watch = setInterval(() => {
    for (const host of bank.databaseNodes()) seen.add(host)
  }, 100)
  await until('its kept disk', async () => (await site.run('vm disks')).includes('volume.bank_data'))
  const errors = await bank.audit()
  clearInterval(watch)
  report(`${node} is back, and keeps its copy; the database runs on ${[...seen].join(' and ')}`, [
    ...errors,
    ...(seen.size === 1 ? [] : ['expected one database'])
  ])
}

async function loseCluster(bank: Bank, backups: Backups): Promise<void> {
  const site = bank.site
  const { network } = site
  const atMs = await lastBackup(bank, backups)
  await backups.rotateKey()
  for (const host of HOSTS) await loseNode(site, host)
  for (const host of HOSTS) {
    const { client, dataDir } = site.node(host)
    client.close()
    site.nodes.delete(host)
    network.replaceHost(host)
    renameSync(dataDir, `${dataDir}-destroyed`)
  }
  network.cut([])
  const startMs = performance.now()
  const { address, prefix } = await site.add('a')
  const restore = ['backup', 'restore', ...backups.place, '--name', 'a', '--listen', address]
  await site.a.run(restore, { prefix })
  site.a.adoptAgent()
  for (const host of HOSTS.slice(1)) await site.join(host, 'a', ['--voter'])
  await site.run('app restore bank --yes')
  await bank.served()
  report(
    `all nodes are lost: the site serves ${secondsSince(startMs)} after backup restore began`,
    await bank.audit(atMs)
  )
}

/** The most memory that any agent or hypervisor has had, in bytes. */
async function peakMemory({ site }: Bank): Promise<number> {
  const pids = await Promise.all(
    [...site.nodes.values()].map(async ({ pid, client }) => [
      pid,
      (await client.call('role-show', { params: { name: 'hypervisor' } })).item.here?.pid ?? pid
    ])
  )
  const peakKiB = (pid: number): number =>
    Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1])
  return 1_024 * Math.max(...pids.flat().map(peakKiB))
}

async function withFiles(bank: Bank, backups: Backups, files: number) {
  await bank.query(`COPY (SELECT WHERE false) TO PROGRAM 'mkdir -p files';
    DO $$ BEGIN FOR number IN 1..${files} LOOP EXECUTE format(
      'COPY (SELECT md5(random()::text) FROM generate_series(1, 303)) TO %L',
      current_setting('data_directory') || '/files/' || number);
    END LOOP; END $$`)
  const startMs = performance.now()
  await backups.take()
  const backupMs = performance.now() - startMs
  await bank.site.run('app restore bank --yes')
  const restoreMs = performance.now() - startMs - backupMs
  const bytes = await peakMemory(bank)
  const found = await until('the files', async () => await bank.query("SELECT count(*) FROM pg_ls_dir('files')"))
  const times = [backupMs, restoreMs].map(ms => `${(ms / 1_000).toFixed(1)} s`)
  report(
    `${files} files of 10 kB: backup ${times[0]}, restore ${times[1]}, largest process ${formatSize(bytes)}`,
    Number(found) === files ? [] : [`${found} files have come back`]
  )
  return { backupMs, restoreMs, bytes }
}

async function grow(bank: Bank, backups: Backups): Promise<void> {
  await backups.take()
  const small = await withFiles(bank, backups, 2_000)
  const large = await withFiles(bank, backups, 20_000)
  report(loadAverageText(), [
    ...(large.backupMs > 10 * small.backupMs ? ['the time of a backup has grown faster'] : []),
    ...(large.restoreMs > 10 * small.restoreMs ? ['the time of a restore has grown faster'] : []),
    ...(large.bytes > 1.5 * small.bytes ? ['the memory has grown'] : [])
  ])
}

enterOwnNetwork()
const cleanup = new Cleanup()
try {
  const bank = await Bank.start(cleanup, values.growth ? { backup: 'hourly' } : {}, values.growth ? 1 : scale)
  if (!values.growth) await protect(bank)
  const backups = await Backups.enable(cleanup, bank.site)
  for (const step of values.growth ? [grow] : [backUpUnderLoad, loseDatabaseNode, loseCluster])
    await step(bank, backups)
} finally {
  cleanup.run()
}
