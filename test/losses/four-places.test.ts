/**
 * Goal: whatever a service writes is kept, in each place where Compose users keep data, and without `--accept`. Method:
 * one application for each place, on real nodes. After each step its file is served again, or the step was refused, or
 * the file is kept and a problem names its directory.
 *
 * Roles: deployer, hypervisor.
 */
import { globSync, readFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { type CommandResult, enterOwnNetwork, expectOk, until } from '../rig/index.ts'
import { appSite, appStatus, appsUnavailable, bringBack, loseNode } from '../rig/steps/applications.ts'
import { applyWeb, importImage, inWeb, keptDirectories } from './writing-service.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })

const PLACES = {
  named: { image: 'plain', volumes: ['data:/data'] },
  declared: { image: 'declaring' },
  host: { image: 'plain', volumes: [`${site.path('host-folder')}:/data`] },
  copied: { image: 'plain', volumes: ['./data:/data'] },
  // A service that begins with two replicas gets no volume for its VOLUME.
  unmounted: { image: 'declaring' }
}
type Place = keyof typeof PLACES
type Outcome = 'served' | 'refused' | 'kept'
const ALL = Object.keys(PLACES) as Place[]

/** The text of the file that each application has now. */
const texts = new Map<Place, string>()
let writes = 0

const apply = async (place: Place, version: number, more = {}): Promise<CommandResult> =>
  await applyWeb(site, place, { ...PLACES[place], environment: { VERSION: version }, ...more })

const replicasOf = async (place: Place) => (await appStatus(site, place)).replicas
const nodeOf = async (place: Place): Promise<string> => String((await replicasOf(place)).map(({ node }) => node))

async function write(place: Place): Promise<void> {
  const text = `upload ${++writes}\n`
  texts.set(place, text)
  await inWeb(site, place, `printf '${text}' > /data/upload; sync`)
  // A node looks at its replicas once a second. An order that comes sooner is not refused, and the file is kept.
  if (place === 'copied' || place === 'unmounted')
    await until(`the report of ${place}`, async () => (await site.try('app restart --dry-run', place)).code === 6)
}

const read = async (place: Place): Promise<string> =>
  await until(`a replica of ${place}`, async () => `${await inWeb(site, place, 'cat /data/upload || true')}.`).then(
    text => text.slice(0, -1)
  )

async function outcomeOf(place: Place, { code = 0 }: Partial<CommandResult>): Promise<Outcome> {
  const text = texts.get(place)
  if ((await read(place)) === text) return code === 6 ? 'refused' : 'served'
  await until(`the kept file of ${place}`, async () =>
    (await keptDirectories(site, place)).some(directory =>
      globSync(`${directory}/*/*/upload`).some(path => readFileSync(path, 'utf8') === text)
    )
  )
  await write(place)
  return 'kept'
}

/** @param ownDisk - the outcome for the places whose files are on the replica's own disk */
async function check(
  t: Test,
  order: (place: Place) => Promise<Partial<CommandResult>>,
  ownDisk: Outcome,
  others: Outcome = 'served'
): Promise<void> {
  for (const place of ALL) {
    const result = await order(place)
    const expected = place === 'copied' || place === 'unmounted' ? ownDisk : others
    t.equal(await outcomeOf(place, result), expected, `${place}: ${expected}`, result)
    t.equal(result.code ?? 0, expected === 'refused' ? 6 : 0, `${place}: exit code`, result)
  }
  // All nodes of this site see one file system, so only its node tells that a host path has stayed.
  t.equal(await nodeOf('host'), 'b', 'the service with the host path stays on its node')
}

t.before(async () => {
  await site.init('a')
  await site.join('b', 'a')
  await site.run('role enable hypervisor')
  await importImage(site, 'plain')
  await importImage(site, 'declaring', ['/data'])
  await site.run('role enable hivemind-deployer')
  await site.holder('hivemind-deployer')
  await site.try('node drain a --detach --wait 0s') // This puts the replicas on b. The roles of a stay.
  // A service with a host path may use an imported image only by its hash.
  const { item } = await site.json('resource show image/plain')
  PLACES.host.image = `plain@sha256:${item.definition.sha256}`
  for (const place of ALL) {
    expectOk(await apply(place, 1, place === 'unmounted' ? { scale: 2 } : {}))
    expectOk(await apply(place, 2))
    await write(place)
  }
  await site.run('node drain a --undo')
})

t.test('an update', async t => await check(t, async place => await apply(place, 3), 'refused'))

t.test('a restart', async t => await check(t, async place => await site.try('app restart', place), 'refused'))

t.test('a drain is refused as a whole', async t => {
  const result = await site.try('node drain b --yes')
  t.match(result.stderr, /--accept deletes:copied\/web:\/data,deletes:unmounted\/web:\/data$/m)
  await check(t, async () => result, 'refused', 'refused')
})

t.test('scaling to 0 and back', async t => {
  await site.try('node drain a --detach --wait 0s') // This keeps the new replicas on b.
  async function scale(place: Place): Promise<CommandResult> {
    await site.run('app scale', place, 'web=0')
    await until(`the end of ${place}`, async () => (await replicasOf(place)).length === 0)
    return await site.try('app scale', place, 'web=1')
  }
  await check(t, scale, 'kept')
})

t.test('a rollback', async t => {
  async function rollBack(place: Place): Promise<CommandResult> {
    const result = await site.try('app rollback', place)
    if (place === 'unmounted') await site.run('app scale unmounted web=1')
    await until(`the end of the old ${place}`, async () => (await replicasOf(place)).length === 1)
    return result
  }
  await check(t, rollBack, 'kept')
  await site.run('node drain a --undo')
})

t.test('a new node', async t => {
  await site.join('c', 'a')
  await until('the hypervisor of c', async () => /^c /m.test(await site.run('vm nodes')))
  await check(t, async () => ({}), 'served')
})

t.test('a minute without the node', async t => {
  await loseNode(site, 'b')
  const minute = delay(60_000)
  for (const place of ['copied', 'unmounted'] as const)
    await until(`the successor of ${place}`, async () => /^[ac]$/.test(await nodeOf(place)))
  await minute
  await bringBack(site, 'b')
  await check(t, async () => ({}), 'kept')
})

t.test('a drain of the node with the volumes', async t => {
  const { code, stderr } = await site.try('node drain b --yes')
  t.equal(code, 10, 'the service with the host path cannot leave', { stderr })
  for (const place of ['named', 'declared'] as const)
    await until(`the move of ${place}`, async () => /^[ac]$/.test(await nodeOf(place)))
  await check(t, async () => ({}), 'served')
})
