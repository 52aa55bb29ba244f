/** What a file can say about the default backup schedule, and which orders end that schedule. */
import { BACKUP_REPOSITORY, volumeDefinition } from '@hivemind/contracts'
import t from 'tap'
import { APP, RELEASE } from '../../src/kinds.ts'
import { OWN, upgraded } from '../checks/states.ts'
import { ADMIN, changesIn, type Deployer, lossesOf, type Services } from '../deployer.ts'

const shop = (settings = {}): Services => ({
  db: {
    volumes: [
      { name: 'data', path: '/data', ...settings },
      { name: 'dir.logs', path: '/logs' }
    ]
  }
})

/** Both volumes have the default schedule. */
async function saved(): Promise<Deployer> {
  const deployer = upgraded()
  deployer.put(BACKUP_REPOSITORY.name, 'cluster', { subject: 'cluster', savesByDefault: true })
  await deployer.deploy(shop())
  for (const name of ['data', 'dir.logs'])
    deployer.put('vm', `volume.shop_${name}`, { ...volumeDefinition(), backup: 'daily' }, OWN)
  return deployer
}

const lastRelease = (deployer: Deployer) => RELEASE.schema.parse(deployer.rows(RELEASE.name).at(-1)?.definition)

t.test('an unchanged file changes nothing, and ends no backup after a removal', async t => {
  const deployer = await saved()
  t.match(await deployer.plan(shop()), { changed: false, notes: { length: 0 } })
  deployer.put(APP.name, 'shop', null)
  t.strictSame(await lossesOf(async terms => await deployer.plan(shop(), terms)), [])
})

t.test('a first schedule for one volume must not end the backups of another', async t => {
  const deployer = await saved()
  const hourly = shop({ backup: 'hourly' })
  t.strictSame(await lossesOf(async terms => await deployer.plan(hourly, terms)), ['unprotects:shop/dir.logs'])
  await deployer.apply(hourly, { backups: { 'dir.logs': 'daily', 'dir.typo': 'daily' } })
  t.strictSame(lastRelease(deployer).backups, { 'dir.logs': 'daily', data: 'hourly' })
})

t.test('backup: none is a loss once, restarts nothing, and outlasts a restart', async t => {
  const deployer = await saved()
  const backups = { data: 'none' }
  await t.rejects(deployer.apply(shop(), { backups }), /ends the backups of the volume data/)
  const terms = { asker: { permission: 'operator' }, accept: ['unprotects:shop/data'] } as const
  t.strictSame(changesIn(await deployer.apply(shop(), { backups }, terms)), ['db keep'])
  deployer.end('succeeded')
  t.equal((await deployer.apply(shop(), { backups })).changed, false)
  await deployer.order('restart')
  t.strictSame(lastRelease(deployer).unsaved, ['data'])
})

t.test('the verification of an application without any backup of its data is partial', async t => {
  const deployer = upgraded()
  await deployer.deploy(
    { db: { rights: { hostPaths: [{ source: '/srv/pg', path: '/data', readOnly: false }] } } },
    ADMIN
  )
  await t.rejects(deployer.order('restore', { as: 'copy', temporary: true }, ADMIN), {
    message: /nothing to verify: no backup covers the host path \/srv\/pg/,
    details: { exit: 10 }
  })
})
