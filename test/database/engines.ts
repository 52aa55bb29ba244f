/** The databases that tests of backups run, from the images of test/docker/stacks. `SWEEP=all` adds MariaDB. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { buildImage } from '../docker/stacks/images.ts'
import type { AppHosts } from '../support/app-hosts.ts'
import { expectOk, run } from '../support/fleet.ts'

export const IS_SWEEP = process.env['SWEEP'] === 'all'

/** `numbers` is a table whose column `seq` counts from 1. */
export const ENGINES = {
  postgres: {
    program: 'psql',
    path: '/var/lib/postgresql/data',
    environment: { POSTGRES_PASSWORD: 'example', PGPASSWORD: 'example' },
    options: '-U postgres -Atqc',
    random: 'random()',
    numbers: (count: number) => `generate_series(1, ${count}) seq`
  },
  mariadb: {
    program: 'mariadb',
    path: '/var/lib/mysql',
    environment: { MARIADB_ROOT_PASSWORD: 'x', MARIADB_DATABASE: 'shop', MARIADB_USER: 'shop', MARIADB_PASSWORD: 'x' },
    options: '-u shop -px -D shop -Ne',
    random: 'rand()',
    numbers: (count: number) => `seq_1_to_${count}`
  }
} as const

/** It also names the application and its image. */
export type Engine = keyof typeof ENGINES

export const TESTED_ENGINES: readonly Engine[] = IS_SWEEP ? ['postgres', 'mariadb'] : ['postgres']

/** @returns a command for the shell of a container */
export const sql = (app: Engine, statement: string, host = 'db'): string =>
  `${ENGINES[app].program} -h ${host} ${ENGINES[app].options} "${statement}"`

/** The service `db` of a Compose file, with the volume `data`. */
export const databaseService = (app: Engine): object => ({
  image: app,
  environment: ENGINES[app].environment,
  volumes: [`data:${ENGINES[app].path}`],
  healthcheck: { test: sql(app, 'SELECT 1', '127.0.0.1'), interval: '1s', start_period: '3m' }
})

export async function importImage(cluster: AppHosts, app: Engine): Promise<void> {
  const archive = join(cluster.fleet.directory, 'image.tar')
  buildImage(app, archive)
  await cluster.hivemind('image', 'import', app, archive)
  rmSync(archive)
}

export const queriesOf =
  (cluster: AppHosts) =>
  async (app: Engine, statement: string): Promise<string> =>
    expectOk(
      await run([
        'app',
        'exec',
        app,
        'db',
        '--data-dir',
        cluster.living.dataDir,
        '--timeout',
        '60s',
        '--',
        'sh',
        '-c',
        sql(app, statement, '127.0.0.1')
      ])
    ).stdout.trim()
