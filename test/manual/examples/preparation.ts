/** What the README of an example asks its reader to bring: a copy of its folder, Node and a database. Writes files. */
import { dirname, join } from 'node:path'
import { POSTGRES_BIN } from '../../rig/programs/postgres.ts'
import { copyExample, isExample } from '../../rig/repository.ts'

/** No registry is within reach, and the copy has links in place of its dependencies. Scripts run under the real npm. */
const TOOLS = `export PATH=${dirname(process.execPath)}:$PATH:${process.env['PATH']} npm_config_update_notifier=false
  npm() { [ "$1" = install ] || command npm "$@"; }`

/** The server ends with its machine, and asks other hosts for the password. */
const POSTGRES = `as_postgres() { (cd / && runuser -u postgres -- "$@"); }
  if [ ! -d /srv/postgres ]; then
    install -d -o postgres /srv/postgres /run/postgresql
    as_postgres ${POSTGRES_BIN}/initdb --no-sync --auth=trust --locale=C /srv/postgres
    echo 'host all all 10.0.0.0/24 scram-sha-256' >> /srv/postgres/pg_hba.conf
    as_postgres ${POSTGRES_BIN}/pg_ctl start -D /srv/postgres -l /srv/postgres/log -o '-h 10.0.0.1'
  fi`

const DATABASES: Readonly<Record<string, string>> = {
  accounting: 'accounting',
  metering: 'billing',
  provisioning: 'inventory'
}

const createDatabase = (name: string): string => `${POSTGRES}
  as_postgres psql -h /run/postgresql -U postgres \\
    -c "CREATE ROLE ${name} LOGIN CREATEDB PASSWORD 'secret'" -c 'CREATE DATABASE ${name} OWNER ${name}'
  export PGHOST=10.0.0.1 PGUSER=${name} PGPASSWORD=secret DATABASE_URL=postgres://${name}:secret@10.0.0.1/${name}`

/** Copy the example of a page into the reader's home. @returns the commands to type first; null for other pages */
export function prepareExample(page: string, home: string): string | null {
  const [, name = ''] = /^examples\/(.+)\/README\.md$/.exec(page) ?? []
  if (!isExample(name)) return null
  copyExample(name, home)
  const database = DATABASES[name]
  return [`cd ${join(home, name)}`, TOOLS, ...(database === undefined ? [] : [createDatabase(database)])].join('\n')
}
