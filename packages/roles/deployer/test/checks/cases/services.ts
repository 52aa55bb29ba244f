/** The conditions of the checks of whether services can run, reach each other and fit. */
import { GUEST_TOPICS, JOBS, ROUTE } from '@hivemind/contracts'
import { REVISION, VARIABLE_SET } from '../../../src/kinds.ts'
import { newSecret } from '../../../src/secrets.ts'
import { BUDGET } from '../../../src/state/inventory.ts'
import { TAGS } from '../../../src/state/names.ts'
import { ADMIN, type Deployer } from '../../deployer.ts'
import { USES_KEY } from '../orders.ts'
import {
  addToken,
  dropCapability,
  feed,
  JOB,
  joinNetwork,
  MOUNT,
  NODE,
  OFFERS_NETWORK,
  offerMemory,
  patchApp,
  placeGuests,
  SITE
} from '../states.ts'
import { APPLIES, type Cases, RELEASES, SHRINKING, STARTS, TAKEOVER, token } from './case.ts'

const on = (node: string) => ({ container: { nodeTags: `rack=${node}` } })

function breakTunnel({ role }: Deployer): void {
  const ids = ['b', 'c']
  role.apply({
    members: ids.map(id => ({ id, name: id, addresses: [], reachable: true, tags: { rack: id }, observedAddress: id })),
    feeds: ids.map(id => feed(GUEST_TOPICS.hypervisors, id, { node: NODE, tunnels: { working: [], failing: ids } }))
  })
}

function loseVariable(deployer: Deployer): void {
  const changes = [{ names: ['KEY'], author: 'person:ann@a', isAdmin: true, at: 0 }]
  const set = { app: 'shop', number: 1, state: 'stored', changes, isAdminOnly: false, ...newSecret('{}') }
  deployer.put(VARIABLE_SET.name, 'shop.1', set)
}

function useUpSecrets(deployer: Deployer): void {
  const [{ definition } = {}] = deployer.rows(REVISION.name)
  const other = { ...definition, app: 'blog', secret: newSecret('{}').secret, secretBytes: BUDGET.secretBytes }
  deployer.put(REVISION.name, 'blog.web.1', other)
}

export const SERVICES: Cases = {
  missingImages: {
    web: { image: 'imported' },
    disturb: deployer => deployer.put('image', 'imported', null),
    line: /^refusal: service web: the image imported does not exist/,
    orders: [...RELEASES, ...STARTS, 'apply --no-start', 'env before start', 'scale up', 'early start'],
    spared: SHRINKING
  },
  lostValues: {
    disturb: loseVariable,
    templates: USES_KEY,
    options: { 'env-set': { variables: [{ name: 'OTHER', value: 'x' }] } },
    line: /^refusal: these stored variables cannot be read/,
    orders: [...RELEASES, 'apply --no-start', 'env before start'],
    spared: SHRINKING
  },
  invalidSchedules: {
    others: { report: JOB },
    disturb: deployer => dropCapability(deployer, JOBS),
    line: /^refusal: release 0.1.2 does not support schedules/,
    orders: [...RELEASES, 'apply --no-start', 'env before start'],
    spared: SHRINKING
  },
  impossibleShadow: {
    options: { apply: { shadow: {} } },
    line: /^refusal: a shadow mirrors HTTP routes/,
    orders: ['apply']
  },
  untestedVersions: {
    disturb: deployer => patchApp(deployer, { scale: { web: 0 } }),
    line: /^warning: these are scaled to 0, so the release passes without testing/,
    orders: [...RELEASES, 'apply --no-start', 'env before start']
  },
  ineffectiveSettings: {
    templates: { environment: [{ entries: { KEY: [{ name: 'KEY' }], MODE: [{ name: 'MODE' }] } }], secrets: {} },
    line: /^warning: these variables have no value: .*MODE/,
    orders: ['rollback', 'env', 'env before start'],
    spared: ['apply', 'restart']
  },
  sharedNetworks: {
    web: OFFERS_NETWORK,
    next: { runtime: {} },
    disturb: joinNetwork,
    line: /^refusal: the network backend must stay as it is/,
    orders: ['apply', 'rollback', 'remove'],
    spared: ['stop']
  },
  impossibleTakeover: {
    options: TAKEOVER,
    line: /^refusal: --take-from: there is no other application blog/,
    orders: APPLIES
  },
  takenHostsAndNames: {
    web: SITE,
    disturb: deployer =>
      deployer.put(ROUTE.name, 'shop.test', { host: 'shop.test', path: '/' }, { [TAGS.app]: 'blog' }),
    line: /^refusal: service web: route\/shop.test belongs to the application blog/,
    orders: [...RELEASES, ...STARTS, 'apply --no-start', 'env before start', 'scale up', 'early start'],
    spared: SHRINKING
  },
  missingTunnels: {
    web: on('b'),
    others: { db: on('c') },
    disturb: breakTunnel,
    line: /^refusal: service \w+ on . would not reach/,
    orders: ['apply', 'restart', 'env', ...STARTS, 'apply --no-start', 'env before start', 'scale up'],
    spared: [...SHRINKING, 'rollback']
  },
  lockedOutTokens: {
    next: { networks: [{ name: 'shared', external: { name: 'backend' } }] },
    before: async deployer => await deployer.deploy({ db: OFFERS_NETWORK }, ADMIN, 'data'),
    disturb: deployer => addToken(deployer, 'data'),
    line: /^interrupts: blocks access to data for deployer tokens that do not cover/,
    orders: [...APPLIES, 'rollback']
  },
  newNetworks: {
    web: MOUNT,
    disturb: placeGuests,
    line: /^interrupts: creates the network \S+ permanently unencrypted/,
    orders: [...RELEASES, 'apply --no-start', 'copy', 'verify', 'env before start']
  },
  replicaLimits: {
    next: { replicas: 2 },
    others: Object.fromEntries(Array.from({ length: 27 }, (_, index) => [`worker-${index}`, { replicas: 37 }])),
    line: /^refusal: it would have 1001 replicas/,
    orders: ['apply', 'scale up', 'apply --no-start']
  },
  quotaOfToken: {
    others: { db: MOUNT },
    next: { replicas: 2 },
    terms: token(1),
    line: /^refusal: (shop|staging) needs .* of memory, and this token has a quota/,
    orders: ['apply', 'rollback', 'scale up', 'copy'],
    spared: [...SHRINKING, 'start', 'restart']
  },
  freeDisk: {
    web: { ...MOUNT, container: { diskMiB: 1_229 } },
    disturb: deployer => placeGuests(deployer, {}, 768),
    line: /^refusal: it needs (1.2 GiB of disk for web|6.0 GiB of disk for the volume data), but a has 768.0 MiB/,
    orders: ['apply', ...STARTS, 'restore', 'copy'],
    spared: [...SHRINKING, 'rollback', 'restart', 'env']
  },
  statedMemory: {
    web: { container: { memoryMiB: 2_048 } },
    next: { container: { memoryMiB: 4_096 } },
    disturb: deployer => offerMemory(deployer, 1_024),
    line: /^refusal: web needs (2 times )?[24].0 GiB of memory, but a has 1.0 GiB .*reservedMiB/,
    orders: ['apply', 'scale up', ...STARTS],
    spared: [...SHRINKING, 'rollback', 'restart', 'env']
  },
  releaseLimits: {
    web: { ...MOUNT, environment: { MODE: 'test' } },
    disturb: useUpSecrets,
    line: /^refusal: the cluster would have .* and at most .* are possible/,
    orders: ['apply', 'apply --no-start', 'copy', 'verify'],
    spared: SHRINKING
  },
  secretsInSpecs: {
    next: { container: { command: ['serve', '--password', 'hunter2'] } },
    line: /^loss reveals:shop\/web: shows every viewer what looks like a password, in the command of web/,
    orders: APPLIES,
    spared: ['rollback']
  },
  secretsInArguments: {
    options: { run: { command: ['login', '--password', 'hunter2'] } },
    line: /^refusal: .* shows every viewer what looks like a password, in the arguments/,
    orders: ['run', 'run before start'],
    spared: ['trigger']
  },
  variableLimits: {
    options: { 'env-set': { variables: ['A', 'B', 'C'].map(name => ({ name, value: 'x'.repeat(30_000) })) } },
    line: /^refusal: its stored variables would exceed/,
    orders: ['env']
  }
}
