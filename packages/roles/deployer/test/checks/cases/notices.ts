/** The conditions of the checks of what stops serving, and what else is worth knowing. */
import { volumeDefinition } from '@hivemind/contracts'
import { TAGS } from '../../../src/state/names.ts'
import { addReplica, beginRollout, MOUNT, OWN, patchApp, SITE, TWO_MOUNTS } from '../states.ts'
import { APPLIES, CALLER, type Cases, RELEASES, RESTORES } from './case.ts'

export const NOTICES: Cases = {
  abortedRollout: {
    disturb: beginRollout,
    line: /^interrupts: ends the rollout of release 2 of shop/,
    orders: ['scale to 0'],
    spared: ['scale up']
  },
  replacedReplicas: {
    web: MOUNT,
    disturb: addReplica,
    line: /^interrupts: interrupts shop\/web, which stops before it starts again/,
    orders: [...RELEASES, 'promote']
  },
  stoppedDependencies: {
    next: { replicas: 0 },
    others: CALLER,
    line: /^interrupts: stops shop\/web, which interrupts its dependents: front/,
    orders: ['apply', 'rollback', 'scale to 0', 'stop']
  },
  endedJobs: {
    others: { migrate: { job: true } },
    options: { stop: { services: ['migrate'] } },
    disturb: deployer =>
      deployer.put(
        'vm',
        'shop.migrate.1.for-1',
        { replica: { job: true }, wanted: 'running', run: 1 },
        { ...OWN, [TAGS.service]: 'migrate' }
      ),
    line: /^interrupts: ends these jobs, which fails their release: migrate/,
    orders: ['stop']
  },
  removedServices: {
    dropped: { worker: {} },
    line: /^interrupts: stops and removes these services of shop: worker/,
    orders: [...APPLIES, 'rollback']
  },
  abandonedHosts: {
    web: SITE,
    next: { routes: [] },
    line: /^interrupts: gives up these hosts and ports.*: shop.test\/$/,
    orders: ['rollback'],
    spared: ['apply']
  },
  endedEarlyStarts: {
    others: { db: {} },
    disturb: async deployer => await deployer.order('start', { services: ['db'] }),
    line: /^interrupts: stops these services until the next app start: db/,
    orders: ['apply --no-start', 'env before start'],
    spared: ['first start']
  },
  aboutTerms: {
    web: MOUNT,
    options: { apply: { expiresSeconds: 3_600 } },
    disturb: deployer => patchApp(deployer, { preview: { seconds: 3_600, expiresAt: deployer.nowMs + 3_600_000 } }),
    line: /^note: shop is a preview/,
    orders: ['apply'],
    spared: ['copy']
  },
  aboutSchedules: {
    web: MOUNT,
    line: /^note: these volumes have no backup/,
    orders: [...RELEASES, 'apply --no-start'],
    spared: ['copy']
  },
  aboutServices: {
    others: { ...CALLER, db: MOUNT },
    options: { restart: { services: ['web'] } },
    line: /^note: these keep running while their dependencies get new addresses/,
    orders: RELEASES,
    spared: ['copy']
  },
  aboutNewVolumes: {
    web: { ...MOUNT, runtime: {} },
    next: { volumes: [...MOUNT.volumes, { name: 'queue', path: '/queue' }] },
    line: /^note: these new volumes start at this size and grow/,
    orders: ['apply', 'apply --no-start'],
    spared: ['copy']
  },
  isolation: {
    web: MOUNT,
    line: /^note: staging has no routes, no backups and no outbound access/,
    orders: ['copy', 'verify'],
    spared: ['refresh']
  },
  aboutFewerReplicas: {
    next: { replicas: 0 },
    others: CALLER,
    line: /^note: these depend on a service that loses replicas/,
    orders: ['apply', 'rollback', 'scale to 0']
  },
  aboutLeftovers: {
    web: MOUNT,
    line: /^note: these volumes keep their data, and the next apply of shop uses them again/,
    orders: ['remove']
  },
  untouchedParts: {
    web: TWO_MOUNTS,
    disturb: deployer => deployer.put('vm', 'volume.shop_logs', volumeDefinition(), OWN),
    line: /^note: these volumes keep their current data: logs/,
    orders: RESTORES
  },
  keptParts: {
    web: MOUNT,
    line: /^note: shop keeps its release and its variables/,
    orders: ['refresh'],
    spared: ['restore']
  }
}
