/**
 * MariaDB initialises in a new backed-up volume and loads a dump, on a node that has nothing else. A volume that
 * grows meanwhile may take 1.2 times as long as one with a stated size, and must get every row without a restart.
 * Options: --megabytes N (2000) of the dump, --rounds N (3), --plain for volumes without backups, which grow in use
 * only with CAP_SYS_RESOURCE. Needs root, what the long tests install, and 30 GiB free in TMPDIR.
 *
 * The dump has statements of 1 MB, as mariadb-dump writes them. Its rows have 2 kB and no secondary index, so they cost
 * little CPU time, and fill the volume faster than most real dumps do.
 */
import { writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { databaseService, importImage, queriesOf } from '../../test/rig/fixtures/database/engines.ts'
import { Cleanup, enterOwnNetwork, expectOk, run, type Site, until } from '../../test/rig/index.ts'
import { applyFile, appSite } from '../../test/rig/steps/applications.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { quantilesOf } from '../measure/quantiles.ts'

const RATIO_MAX = 1.2
const ROWS_A_STATEMENT = 500
const VOLUME = 'mariadb_data'

const { values } = parseArgs({
  options: {
    megabytes: { type: 'string', default: '2000' },
    rounds: { type: 'string', default: '3' },
    plain: { type: 'boolean' }
  }
})
const megabytes = Number(values.megabytes)
const rounds = Number(values.rounds)
if (![megabytes, rounds].every(one => Number.isInteger(one) && one >= 1))
  throw new Error('expected whole numbers from 1')

const LOAD = `row="(NULL,'$(printf %01990d 0)')"
{
  printf 'INSERT INTO posts VALUES '
  i=1; while [ $((i += 1)) -le ${ROWS_A_STATEMENT} ]; do printf %s, "$row"; done; echo "$row;"
} > /rows.sql
{
  echo 'CREATE TABLE posts (id INT AUTO_INCREMENT PRIMARY KEY, body TEXT);'
  cat $(i=0; while [ $((i += 1)) -le ${megabytes} ]; do echo /rows.sql; done)
} | mariadb -h 127.0.0.1 -u shop -px shop`

async function removeDatabase(site: Site): Promise<void> {
  await site.run('app remove mariadb --yes')
  await site.run('volume remove', VOLUME, '--yes')
  await until('the kept disk', async () => (await site.run('vm disks')).includes(VOLUME))
  await site.run('vm discard', `volume.${VOLUME}`, '--name', `volume.${VOLUME}`)
}

/** @returns the seconds of the load alone, because the start takes long enough to hide a difference */
async function measure(site: Site, side: 'stated' | 'growing'): Promise<number> {
  const file = site.path('compose.yaml')
  const keys = {
    ...(!values.plain && { backup: 'daily' }),
    ...(side === 'stated' && { size: `${2 * megabytes + 512}m` })
  }
  const services = { db: databaseService('mariadb') }
  writeFileSync(file, JSON.stringify({ name: 'mariadb', services, volumes: { data: { 'x-hivemind': keys } } }))
  const applied = await applyFile(site, file, ['--yes'])
  expectOk(applied)
  const startMs = performance.now()
  expectOk(await run(['app', 'exec', 'mariadb', 'db', '--data-dir', site.living.dataDir, '--', 'sh', '-c', LOAD]))
  const seconds = (performance.now() - startMs) / 1_000
  const rows = Number(await queriesOf(site)('mariadb', 'SELECT count(*) FROM posts'))
  if (rows !== megabytes * ROWS_A_STATEMENT) throw new Error(`only ${rows} rows have arrived`)
  const [size] = /[\d.]+ [MG]iB/.exec(await site.run('volume list')) ?? []
  console.log(`${side}: serves after ${applied.rollout.seconds} s, loads in ${seconds.toFixed(1)} s, and has ${size}`)
  await removeDatabase(site)
  return seconds
}

enterOwnNetwork()
const cleanup = new Cleanup()
try {
  const site = appSite({ cleanup })
  await site.init('a')
  await site.run('role enable hypervisor')
  await importImage(site, 'mariadb')
  const ratios: number[] = []
  for (let round = 0; round < rounds; round++) {
    const seconds = { stated: 0, growing: 0 }
    const sides = ['growing', 'stated'] as const
    for (const side of round % 2 === 0 ? sides : sides.toReversed()) seconds[side] = await measure(site, side)
    ratios.push(seconds.growing / seconds.stated)
  }
  const { p50Ms: ratio } = quantilesOf(ratios)
  console.log(`a growing volume takes ${ratio.toFixed(2)} times as long; the limit is ${RATIO_MAX}`)
  console.log(loadAverageText())
  if (ratio > RATIO_MAX) process.exitCode = 1
} finally {
  cleanup.run()
}
