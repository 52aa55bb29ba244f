/** The problems of applications, guests and volumes, while all nodes run. */

import { findProgram } from '@hivemind/system'
import { problemsOf } from '../../packages/roles/deployer/src/rollout/problems.ts'
import { jobProblems } from '../../packages/roles/deployer/src/rollout/runs/history.ts'
import { ModelClient } from '../../packages/roles/deployer/test/model/client.ts'
import { Model } from '../../packages/roles/deployer/test/model/model.ts'
import { serving, shop } from '../../packages/roles/deployer/test/model/shop.ts'
import {
  firewallProblem,
  nameServerProblems,
  repairProblem,
  tunnelProblems
} from '../../packages/roles/hypervisor/src/hypervisor/networks/watch/problems.ts'
import {
  conversionProblem,
  deletedDiskProblem,
  driverProblems,
  forwardingProblem,
  fullStorageProblems,
  growthProblem,
  hypervisorProblems,
  impairedGuestProblem,
  memoryKillProblem,
  memoryPressureProblem,
  networkProblem,
  oversizedDiskProblem,
  refusedPortProblem,
  sharedMemoryProblem,
  unconfinedGuestProblem,
  unconfirmedVolumeProblem,
  unusableRuncProblem,
  unusedDirectoryProblem
} from '../../packages/roles/hypervisor/src/hypervisor/problems.ts'
import { fenceFails, fenceUnconfirmed } from '../../packages/roles/hypervisor/src/placement/fencing/policy.ts'
import { problem } from '../../packages/roles/hypervisor/src/placement/problem-types/index.ts'
import { placementProblems, problemOf } from '../../packages/roles/hypervisor/src/placement/problems.ts'
import {
  clearNetworkProblems,
  runcWarnings,
  transferKeyProblems
} from '../../packages/roles/hypervisor/src/placement/security-warnings.ts'
import { failedPromotion, lostWritesProblems } from '../../packages/roles/hypervisor/src/placement/standbys/status.ts'
import type { PlacementView } from '../../packages/roles/hypervisor/src/placement/view.ts'
import { type Replica, readVm, type Vm, type Volume } from '../../packages/roles/hypervisor/src/shared/vm.ts'
import type { Site } from '../rig/index.ts'
import { casesOf, dryRun, type Raised } from './case.ts'
import { CONTAINER } from './site.ts'

const NO_GUESTS: PlacementView = {
  vms: new Map(),
  rows: new Map(),
  hosts: new Map(),
  members: new Map(),
  invalid: [],
  networks: [],
  nodeAddresses: [],
  images: [],
  fences: []
}
const RUNC = findProgram('runc') ?? ''

/** A guest, replica or volume of the real cluster. */
async function vmOf(site: Site, name: string): Promise<Vm> {
  const vm = readVm((await site.json(`resource show vm/${name}`)).item)
  if (typeof vm === 'string') throw new Error(vm)
  return vm
}

const ON_NODES = casesOf('hypervisor', [
  {
    raises: ['guest-reveals-secret vm/leaky'],
    values: { OPTIONS: '--environment TZ=UTC' },
    make: [`vm define leaky ${CONTAINER} --environment DB_PASSWORD=x1 --accept reveals:leaky`],
    ends: true
  },
  {
    raises: ['guest-fails vm/crash'],
    values: { OPTIONS: '--command ["/bin/busybox","sleep","1d"]' },
    make: [`vm define crash ${CONTAINER} --hint a --command ["/bin/missing"]`, 'vm start crash --detach']
  },
  {
    raises: ['guest-fails', 'storage-fails', 'port-refused', 'out-of-memory', 'disk-oversized'],
    values: { NODE: 'a', 'PORT:PORT': '8100:8000' },
    options: dryRun('vm migrate', 'volume migrate', 'app restart'),
    async compute(site) {
      const replica = await vmOf(site, 'shop.web.1.1')
      const volume = await vmOf(site, 'volume.shop_jobs')
      const guests = [replica, { ...(volume as Volume), grows: true }, undefined].map(vm => ({
        name: vm?.name ?? 'box',
        vm,
        shouldRun: true,
        failure: 'no space is left'
      }))
      return [
        ...(['full-disk', 'full-shared-disk'] as const).flatMap(code =>
          hypervisorProblems(
            [{ name: replica.name, vm: replica, shouldRun: true, failure: 'its disk is full', code }],
            new Map(),
            'a'
          )
        ),
        ...hypervisorProblems(guests, new Map([['san', 'it is not mounted']]), 'a'),
        ...[replica, { name: 'box' }].map(vm => refusedPortProblem(vm, 'a', 'a program has it')),
        memoryKillProblem({
          vm: replica as Replica,
          node: 'a',
          kills: 1,
          sharedMiB: 0,
          suspect: undefined,
          advice: undefined
        }),
        oversizedDiskProblem(replica, 'a', 4_096)
      ]
    }
  },
  {
    raises: [
      'storage-full',
      'growth-fails',
      'conversion-fails',
      'shared-memory-fails',
      'forwarding-unfiltered',
      'network-fails',
      'memory-pressure'
    ],
    async compute(site) {
      const volume = (await vmOf(site, 'volume.ledger')) as Volume
      return [
        ...fullStorageProblems(['local'], 'a'),
        memoryPressureProblem({
          node: 'a',
          capMiB: 512,
          consumers: [],
          suspect: undefined,
          isVictim: false,
          advice: undefined
        }),
        growthProblem(volume, 'b', 'EIO'),
        conversionProblem(volume, 'b', 'EIO'),
        sharedMemoryProblem('a', 'EROFS'),
        forwardingProblem('a'),
        networkProblem('lan', 'a', 'dnsmasq has ended')
      ]
    }
  },
  // test/database/old-node.test.ts types this remedy on a node that really waits.
  { raises: ['volume-unconfirmed'], on: 'b', compute: () => [unconfirmedVolumeProblem('ledger', 'b', 'old-log')] },
  {
    // test/faults/host-damage.test.ts types the commands of the system that these remedies name.
    raises: [
      'tunnel-fails',
      'network-split',
      'firewall-drops',
      'network-repaired',
      'driver-fails',
      'guest-impaired',
      'guest-unconfined',
      'disk-deleted',
      'name-servers-silent'
    ],
    async compute(site) {
      const box = await vmOf(site, 'box')
      return [
        ...tunnelProblems(
          { name: 'a', networks: ['lan'] },
          { name: 'b', networks: [] },
          { isEncrypted: false, passingBytes: 0 }
        ),
        firewallProblem('lan', 'a', 'inside'),
        repairProblem('a', ['the route of the network lan'], 0),
        ...nameServerProblems('a', ['192.0.2.53']),
        ...driverProblems([box], { container: 'this node lacks runc' }, 'a'),
        impairedGuestProblem(box, 'a', 'it is frozen'),
        unconfinedGuestProblem(box, 'a', 'apparmor_parser is missing'),
        deletedDiskProblem(box, 'a', { title: 'its disk', device: '/dev/loop0', file: '/srv/root.ext4' })
      ]
    }
  }
])

const PLACEMENT = casesOf('hypervisor', [
  {
    raises: ['writes-lost'],
    compute: async site =>
      lostWritesProblems(
        { ...(await vmOf(site, 'volume.ledger')), replaced: { set: '', at: 9, ids: [], lostAfter: 0 } },
        9
      )
  },
  {
    raises: ['no-node vm/huge'],
    make: ['vm define huge --driver container --image box --memory 4000G', 'vm start huge --detach']
  },
  {
    raises: ['kept-disks'],
    options: dryRun('vm adopt'),
    ends: true,
    make: [`vm define old ${CONTAINER} --hint a`, 'vm start old', 'vm stop old', 'resource remove vm/old']
  },
  {
    raises: ['standby-unusable'],
    options: dryRun('volume define'),
    make: [
      'volume define mails --size 64M --standby 5s',
      'volume define spool --size 64M',
      `vm define mail ${CONTAINER} --volume mails:/mails --volume spool:/spool --hint a`,
      'vm start mail'
    ]
  },
  {
    raises: ['promotion-failed'],
    options: dryRun('volume promote'),
    compute: () => [failedPromotion('ledger', 'its last transfer failed')]
  },
  {
    // test/guests/restore-space.test.ts adds the space on a real disk.
    raises: ['restore-lacks-space'],
    compute: () => [
      problem('restore-lacks-space', 'vm/volume.shop_data', {
        subject: 'app/shop',
        lack: 'it needs 9.0 GiB of disk',
        addition: '2 GiB on a in the storage local'
      })
    ]
  },
  {
    raises: ['restore-waits'],
    async compute(site) {
      const volume = await vmOf(site, 'volume.shop_data')
      const found = problemOf({ ...volume, replaces: volume, problem: 'no node has room' } as never, NO_GUESTS, 0)
      return found === null ? [] : [found]
    }
  },
  {
    raises: ['invalid-guest'],
    values: { JSON: '{"driver":"container","image":"box"}' },
    compute: () => placementProblems({ ...NO_GUESTS, invalid: [{ id: 'R1', name: 'huge', problem: 'no driver' }] }, 0)
  },
  {
    raises: ['network-unencrypted'],
    values: { NAME: 'safe', SUBNET: '10.98.0.0/24' },
    compute: () =>
      clearNetworkProblems({
        networks: [{ id: 'R1', name: 'lan' }],
        nodeAddresses: ['a', 'b'].map(node => ({ network: 'R1', node })),
        members: new Map(['a', 'b'].map(name => [name, { name, addresses: ['203.0.113.1:7400'] }]))
      } as never)
  },
  { raises: ['transfer-key-fails'], input: 'good.token', compute: () => transferKeyProblems('it is locked') },
  { raises: ['directory-unused'], options: dryRun('node drain'), compute: () => [unusedDirectoryProblem('/v', 'b')] },
  {
    raises: ['fence-fails', 'fence-unconfirmed'],
    compute: () => [fenceFails({ name: 'b', reachable: true }, '401'), fenceUnconfirmed({ lineage: '1' })]
  },
  {
    raises: ['runc-unusable', 'runc-escapes'],
    values: { PATH: RUNC },
    compute() {
      const host = { name: 'a', offer: { runc: { version: '1.1.5', escapes: ['CVE-2024-21626'] } } }
      // A test must not put a program into /usr/local.
      const warnings = runcWarnings({ hosts: new Map([['a', host as never]]) }).map(one => ({
        ...one,
        remedy: one.remedy.replaceAll('/usr/local/sbin/runc', RUNC)
      }))
      return [unusableRuncProblem('a', 'ENOENT'), ...warnings]
    }
  }
])

/** Let the deployer's model run until it has a type of problem. @param meanwhile - happens at each tick */
async function modelWith(type: string, model: Model, meanwhile = (): void => {}): Promise<readonly Raised[]> {
  await model.until(() => {
    meanwhile()
    return model.problems.some(one => one.type === type)
  }, 3_600_000)
  return model.problems
}

const CHECKED = { runtime: {}, container: { healthCheck: { command: ['true'] } } }

const DEPLOYER = casesOf('deployer', [
  {
    raises: ['release-failed app/blog'],
    make: ['apply -f bad-blog.yaml --detach'],
    options: { apply: '-f blog.yaml' },
    ends: true
  },
  {
    raises: ['app-reveals-secret app/leaky'],
    make: ['apply -f leaky.yaml --accept reveals:leaky/web'],
    options: { apply: '-f tight.yaml' },
    ends: true
  },
  {
    raises: ['rollout-stalls'],
    make: ['apply -f stuck.yaml --detach'],
    async compute() {
      const model = new Model()
      new ModelClient(model.log, 'stuck').apply({ migrate: { job: true } })
      return await modelWith('rollout-stalls', model, () => {
        for (const job of model.containers) job.startedAt &&= model.now
      })
    }
  },
  { raises: ['job-failed'], make: ['app trigger shop report'] },
  {
    raises: ['job-missed'],
    compute: () => jobProblems('shop', 'report', [{ number: 2, at: 0, state: 'missed', note: 'no quorum' } as never])
  },
  {
    raises: ['app-unreadable'],
    async compute() {
      const model = await serving({ web: {} }, 0)
      for (const row of model.log.ofKind('hivemind-revision')) model.log.remove(row)
      return await modelWith('app-unreadable', model)
    }
  },
  {
    raises: ['app-write-refused'],
    compute: () => problemsOf({ rollout: { name: 'shop', stopped: [] }, services: [] } as never, 'the name is taken')
  },
  {
    raises: ['owner-unconfirmed', 'guest-unconfirmed'],
    options: dryRun('vm define', 'volume define'),
    async compute() {
      const model = await serving({ web: { rights: { privileged: true } } }, 0)
      model.log.create('vm', 'volume.ledger', { driver: 'hivemind-volume' }, { tags: { 'hivemind-app': 'shop' } })
      model.log.create('vm', 'bank', { volumes: [{ name: 'ledger' }] })
      return await modelWith('guest-unconfirmed', model)
    }
  },
  {
    raises: ['release-stopped'],
    async compute() {
      const model = await serving()
      model.client.apply(shop({ web: { image: 'differs' } }), { shadow: { promote: true } })
      return await modelWith('release-stopped', model)
    }
  },
  {
    raises: ['dependent-fails', 'dependency-stopped'],
    async compute() {
      const model = await serving()
      model.client.order({ scale: { db: 0 } })
      for (const one of model.containers) one.lacksPeers = true
      return await modelWith('dependent-fails', model)
    }
  },
  {
    raises: ['service-stopped'],
    async compute() {
      const model = await serving()
      model.client.order({ stopped: ['web'] })
      return await modelWith('service-stopped', model)
    }
  },
  {
    raises: ['replica-restarts'],
    async compute() {
      const model = await serving({ web: CHECKED }, 0)
      return await modelWith('replica-restarts', model, () => {
        for (const one of model.containers) one.hangs ||= one.health === 'healthy'
      })
    }
  },
  {
    raises: ['replicas-missing'],
    async compute() {
      const model = await serving({ web: CHECKED }, 0)
      for (const node of model.nodes) node.failsChecks = true
      return await modelWith('replicas-missing', model)
    }
  }
])

export const GUESTS = [...ON_NODES, ...DEPLOYER, ...PLACEMENT]
