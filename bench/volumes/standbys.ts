/**
 * PostgreSQL under pgbench on three nodes, with a standby of its volume. --parts chooses some of these:
 *
 * - steady: --minutes N (10) with a standby, which is slow for a fifth of them and silent for another. No request may
 *   fail, and no transaction may take longer than a second.
 * - full: the standby is silent while the service writes three times the size of its volume. No write may fail.
 * - command, fence: the node is powered off, and the standby is promoted by hand or after a fence command. The site
 *   must be back within 45 s of either, with all that is older than two intervals, and pg_amcheck must pass.
 * - partition: the node is cut off, and returns after the promotion. One database must serve, and the other be kept.
 * - drain: --drains N (3) with 200 MB and with 2 GB. Nothing may be lost, and the median pause may at most double.
 *
 * --seconds N (10) is the interval. Needs root, 30 GB of disk, and what the long tests install.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { formatSize } from '@hivemind/system'
import { Bank, serviceText } from '../../test/rig/fixtures/database/bank.ts'
import { Standby, VOLUME } from '../../test/rig/fixtures/database/standby.ts'
import { witnessed } from '../../test/rig/fixtures/database/witness.ts'
import { Cleanup, enterOwnNetwork, until } from '../../test/rig/index.ts'
import { bringBack, isolate, loseNode } from '../../test/rig/steps/applications.ts'
import { loadAverageText } from '../measure/comparison.ts'

const LIMITS = { transactionMs: 1_000, backMs: 45_000, lostIntervals: 2, pauseFactor: 2 } as const
const SIZE_BYTES = 2 ** 30
/** Far less than the database changes. */
const SLOW_KIB_PER_SECOND = 64
const DRAINED_BYTES = [200e6, 2e9] as const
/** Of a row of ballast, eight of which fill a page. */
const ROW_BYTES = 1_024
const PARTS = { steady, full, command, fence, partition, drain }

const { values } = parseArgs({
  options: {
    parts: { type: 'string', default: Object.keys(PARTS).join() },
    minutes: { type: 'string', default: '10' },
    seconds: { type: 'string', default: '10' },
    drains: { type: 'string', default: '3' }
  }
})
const minutes = Number(values.minutes)
const seconds = Number(values.seconds)
const drains = Number(values.drains)
if (![minutes, seconds, drains].every(one => Number.isInteger(one) && one >= 1))
  throw new Error('expected whole numbers from 1')
const chosen = values.parts.split(',')
if (!chosen.every(name => Object.hasOwn(PARTS, name))) throw new Error(`expected some of ${Object.keys(PARTS).join()}`)

function report(summary: string, errors: readonly string[]): void {
  console.log([summary, ...errors.slice(0, 10).map(error => `  MISSED: ${error}`)].join('\n'))
  if (errors.length > 0) process.exitCode = 1
}

const secondsText = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`
const unless = (isGood: boolean, error: string): readonly string[] => (isGood ? [] : [error])
const protection = (sizeBytes: number): object => ({ standby: `${seconds}s`, size: `${sizeBytes / 2 ** 20}m` })

async function addBallast(bank: Bank, bytes: number): Promise<void> {
  await bank.query(`INSERT INTO ballast SELECT repeat(md5(n::text), 30)
    FROM generate_series(1, ${Math.round(bytes / ROW_BYTES)}) n`)
}

/** Let the clients work, and look at the volume each second. */
async function observe(bank: Bank, standby: Standby, work: () => Promise<unknown>) {
  const most = { ageMs: 0, usedPercent: 0 }
  const service = await bank.underLoad(async () => {
    const ended = work().then(() => true)
    do {
      const {
        usedPercent,
        standby: { receivedAt }
      } = await standby.volume()
      most.ageMs = Math.max(most.ageMs, Date.now() - (receivedAt ?? Date.now()))
      most.usedPercent = Math.max(most.usedPercent, usedPercent ?? 0)
    } while (!(await Promise.race([ended, delay(1_000, false)])))
  })
  const text = `${serviceText(service)}; at most ${secondsText(most.ageMs)} old and ${most.usedPercent} % used`
  return { ...service, text }
}

async function steady(bank: Bank, standby: Standby): Promise<void> {
  for (const [state, share, kibPerSecond] of [
    ['follows', 0.4, Infinity],
    ['is slow', 0.2, SLOW_KIB_PER_SECOND],
    ['is silent', 0.2, 0],
    ['is back', 0.2, Infinity]
  ] as const) {
    standby.limit(kibPerSecond)
    const { text, failures, longestMs } = await observe(
      bank,
      standby,
      async () =>
        await Promise.all([
          delay(share * minutes * 60_000),
          kibPerSecond === Infinity ? standby.caughtUp() : standby.awaitProblem('standby-behind')
        ])
    )
    report(`the standby ${state}: ${text}`, [
      ...failures,
      ...unless(longestMs <= LIMITS.transactionMs, 'a transaction took longer than a second')
    ])
  }
}

/** It falls silent in the middle of a transfer, so the volume has two snapshots, which have different ballast. */
async function full(bank: Bank, standby: Standby): Promise<void> {
  const rounds = 8
  const rewrite = async (): Promise<void> => {
    await bank.query('TRUNCATE ballast')
    await addBallast(bank, (3 * SIZE_BYTES) / rounds)
    await bank.query('CHECKPOINT')
  }
  await rewrite()
  await standby.caughtUp()
  const { text, failures } = await observe(bank, standby, async () => {
    standby.limit(SLOW_KIB_PER_SECOND)
    await rewrite()
    await standby.awaitProblem('standby-behind')
    standby.limit(0)
    for (let round = 0; round < rounds; round++) await rewrite()
  })
  await bank.query('TRUNCATE ballast')
  standby.limit(Infinity)
  const startMs = Date.now()
  await standby.caughtUp()
  report(
    `${formatSize(3 * SIZE_BYTES)} are written beside a silent standby: ${text}; ` +
      `it has caught up ${secondsText(Date.now() - startMs)} after its return`,
    [...failures, ...(await bank.audit())]
  )
}

/** @param promote - @returns when the time until the site is back begins to count */
async function powerOff(bank: Bank, standby: Standby, cause: string, promote: () => Promise<number>): Promise<void> {
  const { site } = bank
  const old = await standby.volume()
  let offMs = 0
  let orderedMs = 0
  let backMs = 0
  await bank.underLoad(async () => {
    // The worst moment is shortly before the next copy is complete.
    const {
      standby: { receivedAt }
    } = await standby.caughtUp()
    await delay(Math.max(0, (receivedAt ?? 0) + seconds * 1_000 - Date.now()))
    offMs = Date.now()
    await loseNode(site, old.node)
    site.network.killProcesses([old.node])
    orderedMs = await promote()
    await bank.served()
    await until('the published port', async () => await bank.query('SELECT 1'))
    backMs = Date.now()
  })
  const lastMs =
    1_000 *
    Number(
      await bank.query(
        `SELECT max(at) FROM (SELECT extract(epoch FROM mtime) AS at FROM pgbench_history) t WHERE at < ${offMs / 1_000}`
      )
    )
  const lossMs = LIMITS.lostIntervals * seconds * 1_000
  report(
    `${old.node} is powered off: the site serves ${secondsText(backMs - orderedMs)} after ${cause}, ` +
      `${secondsText(backMs - offMs)} after the power-off; the last ${secondsText(offMs - lastMs)} are lost`,
    [
      ...unless(backMs - orderedMs <= LIMITS.backMs, `expected the site within ${secondsText(LIMITS.backMs)}`),
      ...unless(offMs - lastMs <= lossMs, 'more than two intervals are lost'),
      ...(await bank.audit(offMs - lossMs))
    ]
  )
  await bringBack(site, old.node)
  await standby.discardKept(old)
}

async function command(bank: Bank, standby: Standby): Promise<void> {
  await powerOff(bank, standby, 'volume promote began', async () => {
    await standby.awaitProblem('volume-lost')
    const orderedMs = Date.now()
    await bank.hivemind('volume', 'promote', VOLUME, '--yes')
    return orderedMs
  })
}

/** This process plays the power switch, which the fence command calls. The node is off by then. */
async function fence(bank: Bank, standby: Standby): Promise<void> {
  const { node } = await standby.volume()
  const host = bank.site.network.ip('client')
  let fencedMs: number | undefined
  await using powerSwitch = createServer(({ url }, response) => {
    if (url === `/${node}`) fencedMs ??= Date.now()
    response.writeHead(url === `/${node}` ? 200 : 409).end()
  })
  await once(powerSwitch.listen(0, host), 'listening')
  const words = ['busybox', 'wget', '-qO-', `http://${host}:${(powerSwitch.address() as AddressInfo).port}/{name}`]
  const set = async (...settings: readonly string[]): Promise<string> =>
    await bank.hivemind('role', 'update', 'placement', ...settings.flatMap(one => ['--set', `fence.${one}`]))
  await set(`command=${JSON.stringify(words)}`, 'seconds=10', 'promote=true')
  await powerOff(bank, standby, 'the fence', async () => await until('the fence', async () => fencedMs))
  await set('promote=false', 'command=[]')
}

async function partition(bank: Bank, standby: Standby): Promise<void> {
  const { site } = bank
  const old = await standby.volume()
  const hasFork = async (host?: string): Promise<boolean> =>
    (await until('an answer', async () => await bank.query("SELECT to_regclass('fork') IS NOT NULL", host))) === 't'
  let cutMs = 0
  let healedMs = 0
  let stoppedMs = 0
  const overlaps = await witnessed(
    bank,
    async () =>
      void (await bank.underLoad(async () => {
        await standby.caughtUp()
        isolate(site, old.node)
        cutMs = Date.now()
        await bank.query('CREATE TABLE fork ()', old.node)
        await standby.awaitProblem('volume-lost')
        await bank.hivemind('volume', 'promote', VOLUME, '--yes')
        await bank.served()
        site.network.cut([])
        healedMs = Date.now()
        await until('one database', async () => bank.databaseNodes().length === 1)
        stoppedMs = Date.now()
        await standby.awaitKept(old)
        await until('the new database at the old node', async () => !(await hasFork(old.node)))
      }))
  )
  const errors = [...overlaps, ...(await bank.audit(cutMs - LIMITS.lostIntervals * seconds * 1_000))]
  const promoted = await standby.volume()
  await bank.hivemind('app', 'restore', 'bank', '--undo', '--yes')
  await bank.served()
  report(`${old.node} is cut off and returns: its database has stopped after ${secondsText(stoppedMs - healedMs)}`, [
    ...errors,
    ...unless(await hasFork(), 'the kept copy lacks what was written to it'),
    ...(await bank.audit(cutMs))
  ])
  await standby.discardKept(promoted)
}

/** @returns the pause */
async function drainOnce(bank: Bank, standby: Standby): Promise<number> {
  await bank.avoidDatabaseNode()
  const old = await standby.caughtUp()
  const { pauseMs } = await bank.underLoad(async () => {
    await standby.caughtUp()
    await bank.hivemind('node', 'drain', old.node, '--detach', '--wait', '1m')
    await until('the promotion', async () => (await standby.volume()).node !== old.node)
    await bank.served()
    await delay(2_000) // For the next deposit of the client.
  })
  const size = formatSize(Number(await bank.query("SELECT pg_database_size('postgres')")))
  const isPromoted = (await standby.volume()).id !== old.id
  report(`${old.node} is drained with ${size}: the site pauses for ${secondsText(pauseMs)}`, [
    ...unless(isPromoted, 'the volume was moved without its standby'),
    ...(await bank.audit())
  ])
  await bank.hivemind('node', 'drain', old.node, '--undo')
  if (isPromoted) await standby.discardKept(old)
  return pauseMs
}

async function drain(bank: Bank, standby: Standby): Promise<void> {
  await bank.apply(protection(4 * SIZE_BYTES))
  const medians: number[] = []
  for (const bytes of DRAINED_BYTES) {
    await addBallast(bank, bytes - Number(await bank.query("SELECT pg_database_size('postgres')")))
    await bank.query('VACUUM ballast') // Or the first reader would write all of it again.
    await bank.query('CHECKPOINT')
    const pauses: number[] = []
    while (pauses.length < drains) pauses.push(await drainOnce(bank, standby))
    medians.push(pauses.sort((one, other) => one - other)[drains >> 1] ?? 0)
  }
  const [small = 0, large = 0] = medians
  report(
    `the median pause: ${secondsText(small)} and ${secondsText(large)} (${(large / small).toFixed(2)} x)`,
    unless(large <= LIMITS.pauseFactor * small, 'the pause has more than doubled')
  )
}

enterOwnNetwork()
const cleanup = new Cleanup()
try {
  const bank = await Bank.start(cleanup, protection(SIZE_BYTES), 10)
  const standby = new Standby(bank)
  // By default, its log alone could fill the volume.
  for (const sql of [
    "ALTER SYSTEM SET max_wal_size = '128MB'",
    'SELECT pg_reload_conf()',
    'CREATE TABLE ballast (a text)'
  ])
    await bank.query(sql)
  for (const [name, part] of Object.entries(PARTS).filter(([name]) => chosen.includes(name))) {
    const startMs = performance.now()
    await bank.avoidDatabaseNode()
    await standby.caughtUp()
    await part(bank, standby)
    console.log(`${name} took ${secondsText(performance.now() - startMs)}; ${loadAverageText()}\n`)
  }
} finally {
  cleanup.run()
}
