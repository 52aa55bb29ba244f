/** Goal: a rollback and a restore are advised where they can help and would be accepted, and nowhere else. */
import { BACKUP_RECORD, volumeDefinition } from '@hivemind/contracts'
import type { WaysBack } from '@hivemind/contracts/diagnosis'
import t from 'tap'
import { TAGS } from '../../src/state/names.ts'
import { ADMIN, Deployer, imageOf, OPERATOR, type Services } from '../deployer.ts'

const MINUTE_MS = 60_000
const DAY_MS = 86_400_000
const OWNED = { [TAGS.app]: 'shop' }

const shop = ({ db, web, ...more }: Services = {}): Services => ({
  db: {
    volumes: [
      { name: 'data', path: '/data', backup: 'hourly' },
      { name: 'logs', path: '/logs' }
    ],
    ...db
  },
  web: { dependsOn: [{ service: 'db', condition: 'started' }], ...web },
  ...more
})
const NEW = { content: 'v2' }

/** Each release is five minutes old when the next thing happens. */
async function deployed(...releases: readonly Services[]): Promise<Deployer> {
  const deployer = new Deployer().finishUpgrade()
  for (const services of releases) {
    await deployer.deploy(services, ADMIN)
    for (const name of ['data', 'logs']) deployer.put('vm', `volume.shop_${name}`, volumeDefinition(), OWNED)
    deployer.nowMs += 5 * MINUTE_MS
  }
  return deployer
}

async function waysOf(deployer: Deployer, service?: string, agoMs = 0, terms: object = OPERATOR): Promise<WaysBack> {
  const input = { name: 'shop', service, since: new Date(deployer.nowMs - agoMs).toISOString() }
  return (await deployer.role.ask('app-ways-back', input, terms)) as WaysBack
}

t.test('a rollback is advised for what the release has changed, and for what depends on that', async t => {
  const deployer = await deployed(shop(), shop({ web: NEW }))
  const before = deployer.role.resources
  const rollback = {
    text: 'Release 2 was applied 5 min ago. Go back: hivemind app rollback shop 1.',
    command: ['hivemind', 'app', 'rollback', 'shop', '1']
  }
  t.strictSame([await waysOf(deployer, 'web'), await waysOf(deployer)], [{ rollback }, { rollback }])
  t.strictSame(await waysOf(deployer, 'db'), {})
  t.strictSame(deployer.role.resources, before, 'nothing is written')
  t.strictSame(await waysOf(await deployed(shop(), shop({ db: NEW })), 'web'), { rollback })
})

t.test('only a problem that began within a day after the release is blamed on it', async t => {
  const deployer = await deployed(shop(), shop({ web: NEW }))
  t.strictSame(await waysOf(deployer, 'web', 6 * MINUTE_MS), {})
  deployer.nowMs += 3 * DAY_MS
  t.strictSame(await waysOf(deployer, 'web', 2 * DAY_MS), {})
  t.match((await waysOf(deployer, 'web', 2 * DAY_MS + 5 * MINUTE_MS)).rollback?.text, '3 days ago')
})

t.test('the advice outlasts a restart and a failed release, but not a rollout or a rollback', async t => {
  t.strictSame(await waysOf(await deployed(shop()), 'web'), {})
  const deployer = await deployed(shop({ web: { content: 'v0' } }), shop(), shop({ web: NEW }))
  await deployer.order('restart')
  t.strictSame(await waysOf(deployer), {})
  deployer.end('succeeded')
  await deployer.apply(shop({ web: { content: 'v3' } }))
  deployer.end('rolled-back')
  t.match((await waysOf(deployer, 'web')).rollback?.text, /^Release 3 .* rollback shop 2\.$/)
  await deployer.order('rollback', { release: 2 })
  deployer.end('succeeded')
  t.strictSame(await waysOf(deployer, 'web'), {})
})

t.test('a rollback that would be refused is left out, or says who must order it', async t => {
  const deployer = await deployed(shop({ web: { content: 'v0' } }), shop())
  deployer.put('image', imageOf('v0'), null)
  t.strictSame(await waysOf(deployer, 'web'), {})
  const privileged = await deployed(shop(), shop({ web: { rights: { privileged: true } } }))
  t.equal((await waysOf(privileged, 'web')).rollback?.needs, 'admin')
  t.strictSame(Object.keys((await waysOf(privileged, 'web', 0, ADMIN)).rollback ?? {}), ['text', 'command'])
})

t.test('a rollback says that it does not undo a migration', async t => {
  const deployer = await deployed(shop(), shop({ web: NEW, migrate: { job: true } }))
  t.match((await waysOf(deployer, 'web')).rollback?.text, 'Go back, which does not undo its jobs: ')
})

function backUp(deployer: Deployer, minutesAgo: number): void {
  const counts = { files: 3, bytes: 9, addedBytes: 9, sizeMiB: 4_096 }
  const parts = [{ type: 'volume', name: 'shop_data', snapshot: 'a'.repeat(64), ...counts }]
  const at = deployer.nowMs - minutesAgo * MINUTE_MS
  deployer.put(BACKUP_RECORD.name, `b${minutesAgo}`, { subject: 'app/shop', at, secret: 'hivemind-backup.a', parts })
}

async function withEndedDatabase(outcome: string): Promise<Deployer> {
  const deployer = await deployed(shop())
  const replica = { replica: {}, wanted: 'running', run: 1, exit: { run: 1, code: 1, outcome } }
  deployer.put('vm', 'shop.db.1.1', replica, { ...OWNED, [TAGS.service]: 'db' })
  return deployer
}

t.test('a restore takes the volumes of the service from the last backup before the problem', async t => {
  const deployer = await withEndedDatabase('failed')
  t.strictSame(await waysOf(deployer, 'db'), {})
  backUp(deployer, 185)
  backUp(deployer, 4)
  t.equal(
    (await waysOf(deployer, 'db')).restore?.text,
    'If its data is damaged, restore the latest backup, which is ' +
      '4 min old, and lose what was written to the volume data since then: ' +
      'hivemind app restore shop --volume data --at 2027-01-05T00:01:00Z'
  )
  t.match(
    (await waysOf(deployer, 'db', 5 * MINUTE_MS)).restore?.text,
    /before this problem, which is 3 hours .*T21:00:00Z$/
  )
  t.strictSame([await waysOf(deployer, 'web'), await waysOf(deployer)], [{}, {}])
})

t.test('a restore says that a token lacks its grant, and is not advised twice', async t => {
  const deployer = await withEndedDatabase('failed')
  backUp(deployer, 4)
  const needsOf = async (...grants: string[]) => {
    const asker = { permission: 'deployer', scope: { apps: ['shop'], hosts: [], ports: [], grants } }
    return (await waysOf(deployer, 'db', 0, { asker })).restore?.needs ?? 'nothing'
  }
  t.strictSame([await needsOf(), await needsOf('restores')], ['operator', 'nothing'])
  await deployer.order('restore')
  t.strictSame(await waysOf(deployer, 'db'), {})
})

t.test('no restore is advised for a lack of memory', async t => {
  const deployer = await withEndedDatabase('out-of-memory')
  backUp(deployer, 4)
  t.strictSame(await waysOf(deployer, 'db'), {})
})
