/** A web service with Debian's PostgreSQL, a route and a backup. The command line runs on the machine itself. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { runSystem } from '../../rig/cleanup.ts'
import { buildImage } from '../../rig/fixtures/images/debian-images.ts'
import type { Machine } from '../harness/machine.ts'
import type { Part } from '../harness/scenario.ts'
import { pageOf } from './pages.ts'

const inside = async (machine: Machine, line: string, version = 1): Promise<string> =>
  await machine.run(`cd shop; VERSION=${version} hivemind --timeout 10m ${line}`)

const addOrders = async (machine: Machine, count: number): Promise<string> =>
  await inside(
    machine,
    'app exec shop db -- psql -U postgres -c "CREATE TABLE IF NOT EXISTS orders (id int, text text); ' +
      `INSERT INTO orders SELECT id, md5(id::text) FROM generate_series(1, ${count}) id"`
  )

export async function checkOrders(machine: Machine, version: number, count: number): Promise<void> {
  assert.equal(await pageOf(machine, 'shop.test', '/cgi-bin/orders'), `version ${version} has ${count} orders`)
}

export const ORDERS = 100_000

export const deploy: Part = async machine => {
  const project = join(machine.folder, 'shop.tar')
  const image = join(machine.folder, 'postgres.tar')
  buildImage('postgres', image)
  runSystem('tar', '-cf', project, '-C', import.meta.dirname, 'shop')
  await machine.run('tar -x', readFileSync(project))
  await machine.run('cat > postgres.tar', readFileSync(image))
  await inside(machine, 'image import postgres ../postgres.tar')
  await inside(machine, 'apply --yes --wait 15m')
  await addOrders(machine, ORDERS)
  await checkOrders(machine, 1, ORDERS)
}

export const backUp: Part = async machine => {
  const { recoveryKey } = JSON.parse(await inside(machine, 'secret rotate -o json')).item
  await machine.run('mkdir -p /srv/backups; umask 077; cat > recovery.key', recoveryKey)
  await inside(machine, 'backup enable /srv/backups --recovery-key-file ../recovery.key')
  assert.match(await inside(machine, 'app backup shop'), /backed up shop_data/)
}

/** Both services get a new revision. */
export const update: Part = async machine => {
  await inside(machine, 'apply --yes --wait 15m', 2)
  await checkOrders(machine, 2, ORDERS)
}

export const restore: Part = async machine => {
  await addOrders(machine, 1)
  await checkOrders(machine, 2, ORDERS + 1)
  await inside(machine, 'app restore shop --yes --wait 15m')
  await checkOrders(machine, 2, ORDERS)
}
