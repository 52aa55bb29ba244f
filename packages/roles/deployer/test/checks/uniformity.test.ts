/**
 * Goal: all orders that can cause the condition of a check get the same consequence from it, and the ways out of
 * trouble stay open. Method: each case sets up one condition, and tries each order on a cluster of its own.
 */
import { GUEST_TOPICS, type Plan, ROUTE } from '@hivemind/contracts'
import t from 'tap'
import { CHECKS } from '../../src/checks/index.ts'
import { APP, RUN } from '../../src/kinds.ts'
import { TAGS } from '../../src/state/names.ts'
import { ADMIN, type Deployer, imageOf, OPERATOR, type Services } from '../deployer.ts'
import {
  ALL_ORDERS,
  closeVolume,
  feed,
  NODE,
  type Order,
  OWN,
  patchApp,
  placeGuests,
  type Terms,
  tryOrder
} from './orders.ts'

interface Case {
  /** The fields of `web`, those that differ in the next file, and the services beside it. */
  readonly web?: object
  readonly next?: object
  readonly others?: Services
  readonly disturb?: (deployer: Deployer) => unknown
  readonly terms?: Terms
  /** The kind of the consequence, and its text. */
  readonly line: RegExp
  readonly orders: readonly Order[]
  readonly spared?: readonly Order[]
}

const RELEASES = ['apply', 'rollback', 'restart'] as const
const STARTS = ['scale from 0', 'start', 'first start'] as const
const SHRINKING = ['scale to 0', 'stop', 'remove'] as const

const MOUNT = { volumes: [{ name: 'data', path: '/data' }] }
const SITE = { routes: [{ host: 'shop.test', port: 80 }] }
const CLOSED = { runtime: { unconfined: true } }
const CALLER = { front: { dependsOn: [{ service: 'web', condition: 'started' }] } }
const on = (node: string) => ({ container: { nodeTags: `rack=${node}` } })
const token = (memoryMiB = 8_192): Terms =>
  ({ asker: { permission: 'deployer', scope: { apps: ['shop'], hosts: [], grants: [], memoryMiB, diskMiB: 100_000 } } })

function addReplica (deployer: Deployer): void {
  const tags = { ...OWN, [TAGS.service]: 'web', [TAGS.revision]: 'shop.web.1' }
  deployer.put('vm', 'shop.web.1.1', { replica: {}, wanted: 'running', run: 1, ready: true }, tags)
}

function breakCopy (deployer: Deployer): void {
  const run = { app: 'shop', service: 'web', number: 1, release: 1, at: 0, state: 'failed', startedAt: 1, note: '' }
  deployer.put(RUN.name, 'shop.web.run-1', { ...run, copy: { path: '/data', volumes: ['data'] } })
}

function breakTunnel ({ role }: Deployer): void {
  const ids = ['b', 'c']
  role.apply({
    members: ids.map(id => ({ id, name: id, addresses: [], reachable: true, tags: { rack: id }, observedAddress: id })),
    feeds: ids.map(id => feed(GUEST_TOPICS.hypervisors, id, { node: NODE, tunnels: { working: [], failing: ids } }))
  })
}

const CASES: Readonly<Record<string, Case>> = {
  adminOnlyServices: {
    web: { ...MOUNT, ...CLOSED }, terms: OPERATOR,
    disturb: closeVolume,
    line: /^refusal: only an admin may change shop: web has/, orders: ALL_ORDERS
  },
  reservedName: {
    terms: OPERATOR,
    disturb (deployer) {
      closeVolume(deployer)
      deployer.put(APP.name, 'shop', null)
    },
    line: /^refusal: only an admin may change shop: it .*removed/, orders: ['apply', 'env', 'restore']
  },
  adminOnlyVolumes: {
    next: MOUNT, disturb: closeVolume, terms: OPERATOR,
    line: /^refusal: only an admin may change shop: these volumes are admin-only/,
    orders: ['apply', 'rollback', 'first start']
  },
  hostsAndGrantsOfToken: {
    web: SITE, terms: token(),
    line: /^refusal: service web: the host shop.test is not among those of this token/,
    orders: [...RELEASES, 'env', 'first start'], spared: SHRINKING
  },
  partsPreparedByOperators: {
    web: CLOSED, next: { volumes: [{ name: 'keys', path: '/keys' }] },
    disturb: deployer => deployer.put('vm', 'spy', { volumes: [{ name: 'shop_keys' }] }),
    line: /^refusal: shop is admin-only, and the guest spy would share/, orders: ['apply', 'rollback', 'first start']
  },
  removalUnderway: {
    web: MOUNT, disturb: deployer => patchApp(deployer, { removing: true }),
    line: /^refusal: shop is being removed/, orders: ALL_ORDERS.filter(one => one !== 'remove'), spared: ['remove']
  },
  unreadableApplication: {
    disturb: deployer => deployer.put(APP.name, 'shop', {}),
    line: /^refusal: the resource hivemind-app\/shop cannot be read/, orders: ['apply', 'env']
  },
  restoreUnderway: {
    web: MOUNT, disturb: async deployer => await deployer.order('restore'),
    line: /^refusal: shop is being restored/, orders: [...RELEASES, 'first start'], spared: SHRINKING
  },
  stopBeforeUpgrade: {
    disturb: deployer => deployer.finishUpgrade(),
    line: /^refusal: release 0.1.4 cannot keep a service stopped/, orders: ['stop', 'apply --no-start']
  },
  stopDuringRollout: {
    web: MOUNT, disturb: async deployer => await deployer.order('restart'),
    line: /^refusal: release 2 is being rolled out: wait, or/, orders: ['stop', 'restore'], spared: ['remove']
  },
  lostVolumes: {
    web: MOUNT, disturb: deployer => deployer.put('vm', 'volume.shop_data', null),
    line: /^refusal: .*shop_data.*hivemind app restore shop/,
    orders: [...RELEASES, 'scale from 0', 'start'], spared: [...SHRINKING, 'restore']
  },
  incompleteFileCopies: {
    web: MOUNT, disturb: breakCopy,
    line: /^refusal: the copy to web:\/data has broken off/, orders: [...RELEASES, ...STARTS], spared: SHRINKING
  },
  severalWriters: {
    web: { volumes: [{ name: 'data', path: '/var/lib/mysql' }] }, next: { replicas: 2 },
    line: /^refusal: .*replicas.* write to the/, orders: ['apply', 'scale up']
  },
  filesOutsideVolumes: {
    web: { ...MOUNT, filesImage: imageOf('v1'), files: [{ source: 'uploads', path: '/uploads', readOnly: false }] },
    disturb (deployer) {
      addReplica(deployer)
      placeGuests(deployer, { writtenCopies: [0] })
    },
    line: /^deletes, reported: what web has written to \/uploads/,
    orders: [...RELEASES, ...SHRINKING, 'restore'], spared: ['start']
  },
  endedBackups: {
    web: { volumes: [{ name: 'data', path: '/data', backup: 'daily' }] }, next: MOUNT,
    line: /^unprotects: the backups of these volumes end/, orders: ['apply', 'apply --no-start'], spared: ['rollback']
  },
  movedVolumes: {
    web: MOUNT, next: { volumes: [{ name: 'data', path: '/other' }] },
    line: /^unprotects: service web: the volume shop_data is now at \/other/, orders: ['apply', 'rollback']
  },
  missingImages: {
    web: { image: 'imported' },
    disturb: deployer => deployer.put('image', 'imported', null),
    line: /^refusal: service web: the image imported does not exist/,
    orders: [...RELEASES, ...STARTS],
    spared: SHRINKING
  },
  untestedVersions: {
    disturb: deployer => patchApp(deployer, { scale: { web: 0 } }),
    line: /^warning: these are scaled to 0, so the release passes without a test/, orders: RELEASES
  },
  sharedNetworks: {
    web: { runtime: { networkNames: { default: 'backend' } } }, next: { runtime: {} },
    disturb: async deployer =>
      await deployer.deploy({ web: { networks: [{ name: 'shared', external: { name: 'backend' } }] } }, ADMIN, 'blog'),
    line: /^refusal: the network backend must stay as it is/, orders: ['apply', 'rollback', 'remove'], spared: ['stop']
  },
  takenHostsAndNames: {
    web: SITE,
    disturb: deployer =>
      deployer.put(ROUTE.name, 'shop.test', { host: 'shop.test', path: '/' }, { [TAGS.app]: 'blog' }),
    line: /^refusal: service web: route\/shop.test belongs to the application blog/,
    orders: [...RELEASES, ...STARTS], spared: SHRINKING
  },
  missingTunnels: {
    web: on('b'), others: { db: on('c') }, disturb: breakTunnel,
    line: /^refusal: service \w+ on . would not reach/,
    orders: ['apply', 'restart', ...STARTS], spared: [...SHRINKING, 'rollback']
  },
  replicaLimits: {
    next: { replicas: 2 },
    others: Object.fromEntries(Array.from({ length: 27 }, (_, index) => [`worker-${index}`, { replicas: 37 }])),
    line: /^refusal: it would have 1001 replicas/, orders: ['apply', 'scale up']
  },
  quotaOfToken: {
    next: { replicas: 2 }, terms: token(1),
    line: /^refusal: shop needs .* of memory, and this token has a quota/,
    orders: ['apply', 'rollback', 'scale up'], spared: [...SHRINKING, 'start', 'restart']
  },
  freeDisk: {
    web: { ...MOUNT, container: { diskMiB: 1_229 } }, disturb: deployer => placeGuests(deployer, {}, 768),
    line: /^refusal: it needs (1.2 GiB of disk for web|2.0 GiB of disk for the volume data), but a has 768.0 MiB/,
    orders: ['apply', ...STARTS, 'restore'], spared: [...SHRINKING, 'rollback', 'restart']
  },
  volumesChangingHands: {
    next: MOUNT, disturb: closeVolume,
    line: /^opens: this release needs no admin, so operators will be able to read/,
    orders: ['apply', 'rollback', 'first start']
  },
  replacedReplicas: {
    web: MOUNT, disturb: addReplica,
    line: /^interrupts: interrupts shop\/web, which stops before it starts again/, orders: [...RELEASES, 'promote']
  },
  stoppedDependencies: {
    next: { replicas: 0 }, others: CALLER,
    line: /^interrupts: stops shop\/web, and so interrupts what depends on it: front/,
    orders: ['apply', 'rollback', 'scale to 0', 'stop']
  },
  abandonedHosts: {
    web: SITE, next: { routes: [] },
    line: /^interrupts: gives up these hosts and ports.*: shop.test\/$/, orders: ['rollback'], spared: ['apply']
  },
  aboutFewerReplicas: {
    next: { replicas: 0 }, others: CALLER,
    line: /^note: these depend on a service that loses replicas/, orders: ['apply', 'rollback', 'scale to 0']
  }
}

/** Only one order can cause the condition of these checks, so the tests of that order cover them. */
const OF_ONE_ORDER = {
  start: ['startAheadOfRollout', 'startBeforeSnapshot', 'unfilledVolumes'],
  stop: ['endedJobs'],
  scale: ['abortedRollout'],
  remove: ['volumesOfRemovedApplication', 'aboutLeftovers']
}

const linesOf = ({ refusals, consequences = [], notes }: Plan): string[] => [
  ...refusals.map(text => `refusal: ${text}`),
  ...consequences.map(({ kind, isReported, text }) => `${kind}${isReported ? ', reported' : ''}: ${text}`),
  ...notes.map(text => `note: ${text}`)
]

for (const [check, one] of Object.entries(CASES)) {
  const { web, next, others, disturb = () => {}, terms = ADMIN, line, orders, spared = [] } = one
  const files = {
    present: { web: { ...web }, ...others },
    next: { web: { ...web, environment: { VERSION: '2' }, ...next }, ...others }
  }
  t.test(`${check} gives the same consequence to ${orders.join(', ')}`, async t => {
    for (const order of [...orders, ...spared]) {
      const plan = await tryOrder(order, files, disturb, terms)
      const lines = linesOf(plan)
      t.equal(lines.some(text => line.test(text)), orders.includes(order), order, { lines })
      if (spared.includes(order)) t.strictSame(plan.refusals, [], `${order} stays possible`)
    }
  })
}

t.test('every check that holds for all orders has a case', async t => {
  const covered = [...Object.keys(CASES), ...Object.values(OF_ONE_ORDER).flat()]
  t.strictSame(CHECKS.map(({ run }) => run.name).filter(name => name !== '' && !covered.includes(name)), [])
})

t.test('a start and a restore may use the floor of a disk', async t => {
  const files = { present: { web: MOUNT }, next: { web: MOUNT } }
  for (const order of ['start', 'first start', 'restore'] as const) {
    const { refusals } = await tryOrder(order, files, deployer => placeGuests(deployer, {}, 2_048), ADMIN)
    t.strictSame(refusals, [], order)
  }
})

t.test('a start needs no space for a replica that is still there', async t => {
  const { refusals } = await tryOrder('start', { present: { web: {} }, next: {} }, deployer => {
    addReplica(deployer)
    placeGuests(deployer, {}, 0)
  }, ADMIN)
  t.strictSame(refusals, [])
})
