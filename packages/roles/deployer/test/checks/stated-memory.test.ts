/** Which limits of memory are refused beforehand, on two nodes of 1 GiB. */
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import { ADMIN, type Services } from '../deployer.ts'
import { MOUNT, OWN, offerMemory, upgraded } from './states.ts'

const limited = (memoryMiB: number, replicas = 1, more = {}) => ({ container: { memoryMiB }, replicas, ...more })
const neighbour = (fields: object = {}) => ({ wanted: 'running', ready: true, memoryMiB: 600, replica: {}, ...fields })
const onFirstNode = (row: ResourceRow): ResourceRow => (row.kind === 'vm' ? { ...row, parent: 'a' } : row)
const THREE = { web: limited(500, 3) }

/** The guest is on the first node. */
const CASES: ReadonlyArray<readonly [string, Services, refusal: RegExp | null, guest?: object, isOwn?: boolean]> = [
  ['limits may fill the nodes', { web: limited(512, 4) }, null],
  ['a limit must fit on one node', { web: limited(1_025) }, /^web needs 1.0 GiB of memory, but a has 1.0 GiB, b has/],
  ['each replica must fit', { web: limited(600, 3) }, /^web needs 3 times 600.0 MiB of memory/],
  ['all services must fit', { web: limited(512, 3), db: limited(1_024) }, /^its services need 2.5 GiB of memory/],
  ['a job does not add to them', { web: limited(512, 4), setup: limited(64, 1, { job: true }) }, null],
  ['replicas without a limit are never refused', { web: { replicas: 100 } }, null],
  ['nor is the service of a pool', { web: limited(4_096, 1, { pool: 'burst' }) }, null],
  ['the limit of another application counts', THREE, /but a has 424.0 MiB, b has 1.0 GiB/, neighbour()],
  ['so does a virtual machine', THREE, /but a has 424.0 MiB/, { wanted: 'running', memoryMiB: 600 }],
  ['its replica that does not serve may soon be gone', THREE, null, neighbour({ ready: false })],
  ['the estimate of its replica does not count', THREE, null, neighbour({ replica: { sharesMemory: true } })],
  ['the replicas that the order replaces do not count', THREE, null, neighbour(), true]
]

for (const [title, services, refusal, guest, isOwn] of CASES) {
  t.test(title, async t => {
    const deployer = upgraded()
    offerMemory(deployer, 1_024, ['a', 'b'])
    if (guest !== undefined) deployer.put('vm', 'other', { ...guest }, isOwn ? OWN : {})
    deployer.role.apply({ resources: deployer.role.resources.map(onFirstNode) })
    const { refusals } = await deployer.plan(services, ADMIN)
    const found = refusals.filter(text => text.includes('of memory'))
    t.equal(found.length, refusal === null ? 0 : 1, 'refusals', { found })
    if (refusal !== null) t.match(found[0], refusal)
  })
}

const UPDATES: ReadonlyArray<readonly [string, before: object, after: object, isRefused: boolean]> = [
  ['an update needs room beside its old replicas', {}, { image: 'v2' }, true],
  ['smaller replicas may have it', {}, { container: { memoryMiB: 424 } }, false],
  ['an unchanged service needs none', {}, {}, false],
  ['nor does one that stops first', MOUNT, { ...MOUNT, image: 'v2' }, false]
]

for (const [title, before, after, isRefused] of UPDATES) {
  t.test(title, async t => {
    const deployer = upgraded()
    offerMemory(deployer, 1_024, ['a'])
    await deployer.deploy({ web: limited(600, 1, before) }, ADMIN)
    deployer.put('vm', 'shop.web.1.1', neighbour(), { ...OWN, 'hivemind-service': 'web' })
    deployer.role.apply({ resources: deployer.role.resources.map(onFirstNode) })
    const { refusals } = await deployer.plan({ web: limited(600, 1, after) }, ADMIN)
    const refusal =
      /^web needs 600.0 MiB of memory while its old replicas still serve, but a has 424.0 MiB .*stop-first/
    t.match(
      refusals.filter(text => text.includes('of memory')),
      isRefused ? [refusal] : { length: 0 }
    )
  })
}
