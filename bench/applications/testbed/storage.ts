/** The parts of `bench -- workload` that use the disk: PostgreSQL on a volume, and the disks of replicas. */
import { runSystem, until } from '../../../test/rig/index.ts'
import { sum } from '../../measure/profiling/footprint.ts'
import {
  type Application,
  compareOnce,
  figureIn,
  IDLE,
  onBothSides,
  type Row,
  type Side,
  type Testbed
} from './testbed.ts'

const MIB = 1_048_576
/** Of pgbench, where 1 is 15 MiB. The data to read fits `MEMORY_LIMIT` once, beside 128 MiB of shared buffers. */
const SCALE = { reads: 20, writes: 10 }
const MEMORY_LIMIT = '512M'
const WRITTEN_MB = 900

async function startDatabase(testbed: Testbed, name: string, scale: number, volume = {}): Promise<Application> {
  const application = await testbed.deploy(name, {
    services: {
      db: {
        image: 'postgres',
        environment: { POSTGRES_PASSWORD: 'example' },
        mem_limit: MEMORY_LIMIT,
        volumes: ['data:/var/lib/postgresql/data']
      },
      client: { image: 'postgres', ...IDLE, environment: { PGHOST: 'db', PGUSER: 'postgres', PGPASSWORD: 'example' } }
    },
    volumes: { data: volume }
  })
  await onBothSides(async side => {
    await until('the database', async () => await application.exec(side, 'client', 'pg_isready'))
    await application.exec(side, 'client', `pgbench --initialize --quiet --scale=${scale} && psql -c CHECKPOINT`)
  })
  return application
}

const pgbench =
  ({ exec }: Application, script: string) =>
  async (side: Side, seconds: number): Promise<number> =>
    figureIn(await exec(side, 'client', `pgbench -n --client=4 --builtin=${script} --time=${seconds}`), /^tps = (\S+)/m)

/** Times a line inside the container, which leaves out the start of the command. */
const secondsFor = async ({ exec }: Application, side: Side, service: string, line: string): Promise<number> =>
  figureIn(await exec(side, service, `time -p sh -c '${line}' 2>&1`), /^real (\S+)/m)

export async function* measureReads(testbed: Testbed): AsyncGenerator<Row> {
  await using application = await startDatabase(testbed, 'reads', SCALE.reads)
  /** The files in the volume, and the file that holds our volume. */
  const findFiles = (side: Side, ...action: readonly string[]): string =>
    runSystem(
      'find',
      testbed.directoryOf(side),
      '-ignore_readdir_race',
      '-type',
      'f',
      '(',
      '-path',
      '*reads_data/*',
      '-o',
      '-name',
      'volume.ext4',
      ')',
      ...action
    )

  yield {
    work: 'reading the files of PostgreSQL from the disk, ms',
    ...(await testbed.compare(async side => {
      findFiles(side, '-size', '+1M', '-exec', 'dd', 'if={}', 'iflag=nocache', 'count=0', ';')
      return 1_000 * (await secondsFor(application, side, 'db', 'cat $PGDATA/base/*/* > /dev/null'))
    }))
  }
  yield {
    work: 'PostgreSQL, reads a second',
    ratioMin: 0.9,
    ...(await testbed.compare(pgbench(application, 'select-only')))
  }
  const cachedMiB = (side: Side): number =>
    sum(findFiles(side, '-exec', 'fincore', '-bno', 'RES', '{}', '+').split('\n').map(Number)) / MIB
  yield { work: 'page cache of its volume, MiB', ratioMax: 1.1, ...(await compareOnce(cachedMiB)) }
}

export async function* measureWrites(testbed: Testbed): AsyncGenerator<Row> {
  await using application = await startDatabase(testbed, 'writes', SCALE.writes)
  const figures = await testbed.compare(pgbench(application, 'tpcb-like'))
  yield { work: 'PostgreSQL, commits a second', ratioMin: 0.9, ...figures }
}

export async function* measureProtectedWrites(testbed: Testbed): AsyncGenerator<Row> {
  const volume = { 'x-hivemind': { backup: 'daily' } }
  await using application = await startDatabase(testbed, 'protected', SCALE.writes, volume)
  await application.exec('hivemind', 'db', 'grep " $PGDATA btrfs " /proc/mounts')
  const figures = await testbed.compare(pgbench(application, 'tpcb-like'))
  yield { work: 'PostgreSQL on a protected volume, commits a second', ratioMin: 0.55, ...figures }
}

export async function* measureDisk(testbed: Testbed): AsyncGenerator<Row> {
  const { replicas } = testbed.options
  const usedMiB = (side: Side): number =>
    figureIn(runSystem('du', '--summarize', '--one-file-system', '-m', testbed.directoryOf(side)), /^(\d+)/)
  await testbed.importImage('redis')
  await until(
    'the end of earlier replicas',
    async () =>
      runSystem('find', testbed.directoryOf('hivemind'), '-xdev', '-name', '*.ext4', '!', '-name', 'volume.ext4') === ''
  )
  const before = await compareOnce(usedMiB)
  const idle = { image: 'redis', ...IDLE, deploy: { replicas } } as const
  await using application = await testbed.deploy('disk', { services: { idle } })
  const { baseline, hivemind } = await compareOnce(side => usedMiB(side) - before[side])
  yield { work: `disk of ${replicas} idle replicas, MiB`, max: 3_072, baseline, hivemind }

  // This has no rounds, because only the first write finds a disk that has not grown.
  const write = `dd if=/dev/zero of=/written bs=1000000 count=${WRITTEN_MB} conv=fsync`
  const figures = await compareOnce(async side => WRITTEN_MB / (await secondsFor(application, side, 'idle', write)))
  yield { work: `one of them writes ${WRITTEN_MB} MB, MB a second`, ...figures }
}
