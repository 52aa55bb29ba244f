/** Goal: a preview ends at its time, and takes along the volumes that it has created and no others. */
import t from 'tap'
import { nextExpiry } from '../../src/orders/previews.ts'
import { ADMIN, Deployer } from '../deployer.ts'
import { Model } from '../model/model.ts'

const HOUR = { expiresSeconds: 3_600 }
const MINUTE_MS = 60_000
const FILE = { web: {} }

t.test('each apply renews the lifetime of a preview, which is removed when that has expired', async t => {
  const deployer = new Deployer().finishUpgrade()
  const wait = async (ms: number): Promise<void> => {
    deployer.nowMs += ms
    await deployer.role.run('every.expire')
  }
  await deployer.apply(FILE, HOUR)
  for (const file of [FILE, { web: { content: 'v2' } }]) {
    await wait(59 * MINUTE_MS)
    await deployer.apply(file)
  }
  await wait(59 * MINUTE_MS)
  await deployer.plan(FILE)
  t.match(await deployer.show(), { state: 'rolling', expiresAt: new Date(deployer.nowMs + MINUTE_MS).toISOString() })
  t.equal(nextExpiry(deployer.role), deployer.nowMs + MINUTE_MS, 'a sleeping deployer wakes for it')
  await wait(MINUTE_MS)
  t.equal(deployer.app().removing, true)
  await t.rejects(deployer.apply(FILE, HOUR), /is being removed/)
})

t.test('--expires is refused for an existing application, and before the upgrade is finished', async t => {
  const deployer = new Deployer()
  await t.rejects(deployer.apply(FILE, HOUR), /upgrade finish/)
  await deployer.finishUpgrade().deploy(FILE)
  await t.rejects(deployer.apply(FILE, HOUR), /shop exists and is not a preview/)
  t.equal(deployer.app().preview, undefined)
})

t.test('an operator cannot change the time of an admin-only preview', async t => {
  const deployer = new Deployer().finishUpgrade()
  const file = { web: { rights: { privileged: true } } }
  await deployer.apply(file, HOUR, ADMIN)
  await t.rejects(deployer.apply(file, { expiresSeconds: 1 }), /only an admin/)
})

t.test('a preview gets no backups and no standbys', async t => {
  const deployer = new Deployer().finishUpgrade()
  const volumes = [{ name: 'data', path: '/data', backup: 'daily', standbySeconds: 60 }]
  await deployer.apply({ db: { volumes } }, HOUR)
  const { notes } = await deployer.apply({ db: { volumes, content: 'v2' } })
  t.notMatch(JSON.stringify(deployer.role.resources), /backup|standby/)
  t.match(
    notes.filter(note => note.includes('backup')),
    { length: 1, 0: /is a preview/ }
  )
})

t.test('only the volumes that a preview has created are deleted, whenever the holder or the leader dies', async t => {
  for (let seed = 1; seed <= 10; seed++) {
    const model = new Model(seed)
    const { client, log } = model
    const deploy = async (names: readonly string[], isPreview: boolean): Promise<void> => {
      client.apply({ db: { volumes: names.map(name => ({ name, path: `/${name}` })) } })
      if (isPreview) client.order({ preview: { seconds: 1, expiresAt: 0 } })
      await model.until(() => client.app.rollout?.phase === 'done')
    }
    const remove = async (): Promise<void> => {
      client.order({ removing: true })
      await model.until(() => client.row === undefined)
      await model.wait(30_000) // Writes that have timed out may still arrive.
    }
    await deploy(['older'], false)
    await remove()
    model.fault = () => (['holder', 'leader'] as const)[Math.floor(8 * model.random())] ?? null
    await deploy(['older', 'own', 'lent'], true)
    log.create('vm', 'guest', { volumes: [{ name: 'shop_lent' }] })
    await remove()
    const left = log.ofKind('vm').filter(({ name }) => name.startsWith('volume.'))
    t.same(
      left.map(({ name, definition }) => [name, definition['installed']]).sort(),
      ['lent', 'older'].map(name => [`volume.shop_${name}`, true]),
      `seed ${seed}`
    )
  }
})
