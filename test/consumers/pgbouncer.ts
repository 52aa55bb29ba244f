/** Debian's PgBouncer in transaction mode, in front of the tests' PostgreSQL. Starts a process, as root. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AS_POSTGRES, query } from '../rig/programs/postgres.ts'
import { until } from '../rig/until.ts'

const PROGRAM = '/usr/sbin/pgbouncer'
/** Its usual port, so start it in a network namespace. */
export const POOLER_PORT = 6_432

export const pgbouncerUnavailable = (): string | false => !existsSync(PROGRAM) && 'needs pgbouncer'

/** All clients share one session of that user, so each sees what another has left in it. @returns how to stop it */
export async function startPgbouncer(host: string, user: string): Promise<() => Promise<void>> {
  const directory = mkdtempSync(join(tmpdir(), 'hm-pgbouncer-'))
  chmodSync(directory, 0o755)
  const settings = [
    '[databases]',
    `postgres = host=${host} user=${user}`,
    '[pgbouncer]',
    `listen_addr = ${host}`,
    `listen_port = ${POOLER_PORT}`,
    'unix_socket_dir =',
    'auth_type = any',
    'pool_mode = transaction',
    'default_pool_size = 1'
  ]
  writeFileSync(join(directory, 'pgbouncer.ini'), settings.join('\n'))
  const child = spawn('setpriv', [...AS_POSTGRES, PROGRAM, 'pgbouncer.ini'], { cwd: directory, stdio: 'ignore' })
  await until('PgBouncer', async () => await query(host, POOLER_PORT, 'select 1'))
  return async () => {
    if (child.kill('SIGKILL')) await once(child, 'exit')
    rmSync(directory, { recursive: true })
  }
}
