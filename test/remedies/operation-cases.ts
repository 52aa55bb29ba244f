/** The problems of pools, backups and notices. */
import { problemsOf } from '../../packages/roles/backup/src/monitoring/problems.ts'
import { World } from '../../packages/roles/backup/test/model.ts'
import { backedUp, dropSnapshot } from '../../packages/roles/deployer/test/model/shop.ts'
import {
  dataProblems,
  fleetProblems,
  fleetUnconfirmed,
  hiddenProblems,
  obstacleProblems,
  overloadProblems,
  stalledDrains,
  uncheckedProblems,
  untrackedProblems
} from '../../packages/roles/fleet/src/problems.ts'
import { channelProblems } from '../../packages/roles/notifier/src/problems.ts'
import { packageProblems } from '../../packages/roles/package-server/src/problems.ts'
import { until } from '../rig/until.ts'
import { casesOf, dryRun } from './case.ts'

const NOTHING = { pools: [], invalid: [], budgets: [], now: 3_600_000 }

const FLEET = casesOf('fleet', [
  { raises: ['provider-refuses pool/px', 'below-minimum'], input: 'good.token' },
  {
    raises: ['machine-not-joined', 'machine-not-deleted', 'machine-unreachable'],
    options: dryRun('fleet delete'),
    async compute(site) {
      const name = await until('a machine', async () => /px-\w+/.exec(await site.run('fleet list'))?.[0])
      const machines = (['booting', 'deleting', 'unreachable'] as const).map(state => ({
        name,
        state,
        since: 0,
        reason: ''
      }))
      const pool = { name: 'px', provider: 'hetzner', minimum: 0, failure: null, startFailure: null, reasons: [] }
      return fleetProblems({ ...NOTHING, pools: [{ ...pool, machines }] })
    }
  },
  {
    raises: ['machine-not-listed', 'drain-stalled'],
    input: 'good.token',
    options: dryRun('fleet delete'),
    async compute(site) {
      const name = await until('a machine', async () => /px-\w+/.exec(await site.run('fleet list'))?.[0])
      const machine = { name, pool: 'px', provider: 'hetzner', state: 'draining', since: 0, reason: 'a refresh' }
      const view = { machines: [machine as never], poolNames: [], nodes: [] }
      return [...hiddenProblems([machine]), ...stalledDrains(view, NOTHING.now)]
    }
  },
  {
    raises: ['pool-overloaded'],
    values: { OPTIONS: '--maximum 2', NUMBER: '1' },
    compute() {
      const waits = { route: 'shop', abandoned: { share: 1 }, beforeOverload: { machines: 1 } }
      const overloaded = (policy: object, ready: number) => {
        const inputs = { pool: 'px', policy, waits, machines: Array(ready).fill({ state: 'ready', since: 0 }) }
        return overloadProblems({ inputs, decision: { change: { create: 0 } } } as never)
      }
      return [
        ...overloaded({ maximum: 9 }, 1),
        ...overloaded({ maximum: 9 }, 4),
        ...overloaded({ maximum: 1 }, 1),
        ...overloaded({ paused: 'by an admin' }, 1)
      ]
    }
  },
  {
    raises: ['machine-untracked'],
    options: dryRun('node remove'),
    compute: () => untrackedProblems([{ name: 'c', provider: 'hetzner', state: 'ready', untracked: 'yes' }])
  },
  { raises: ['fleet-unconfirmed'], compute: () => [fleetUnconfirmed({ lineage: '1' })] },
  {
    raises: ['machine-not-reached', 'spares-missing', 'refresh-stopped'],
    values: { OPTIONS: '--maximum 2' },
    compute: () => [
      ...uncheckedProblems({ name: 'px' }, [{ name: 'px-1', pool: 'px', state: 'ready', unchecked: 'no answer' }]),
      ...obstacleProblems({ name: 'px' } as never, { spares: 'no spare', refresh: 'its budget is spent' })
    ]
  },
  {
    raises: ['machine-holds-data'],
    options: dryRun('node drain'),
    compute: () => dataProblems([{ name: 'b', why: 'idle' }], { nodes: [{ name: 'b', contents: 'a volume' } as never] })
  },
  {
    raises: ['budget-50', 'budget-80', 'budget-100', 'budget-exhausted', 'invalid-pool'],
    values: { AMOUNT: '90', CENTS: '9000', OPTIONS: '--maximum 2', 'KEY=VALUE': 'budget=9000' },
    compute: () =>
      fleetProblems({
        ...NOTHING,
        invalid: [{ name: 'px', problem: 'its provider is unknown' } as never],
        budgets: [
          ...[50, 80, 100].map(spent => ({ pool: 'px', spent, budget: 100, isExhausted: false })),
          { pool: null, spent: 100, budget: 100, isExhausted: true }
        ]
      })
  }
])

const PACKAGE_SERVER = casesOf('package-server', [
  {
    raises: ['package-missing'],
    values: { FILE: 'hivemind.deb' },
    compute: () => packageProblems({ wanted: { sha256: 'f'.repeat(64) } as never, others: [] }, '')
  }
])

const NOTIFIER = casesOf('notifier', [
  { raises: ['no-channel'], input: 'hook.url', ends: true },
  {
    raises: ['not-sent', 'recipient-refused'],
    values: { JSON: '{"from":"hive@example.org","to":["ops@example.org"]}' },
    compute: () => channelProblems([['mail', { sender: {}, refused: ['gone'], failure: { cause: '554' } }]])
  }
])

const REPOSITORY = { REPOSITORY: '$PWD/repository', FILE: 'recovery.key' }

/** The role's model, in which everything fails three days after its first backups. */
async function failingBackups(isDamage: boolean): Promise<ReturnType<typeof problemsOf>> {
  const world = new World()
  await world.enable()
  await world.run(10)
  world.now += 3 * 86_400_000
  for (const worker of world.holder.workers.values()) {
    if (isDamage) worker.reader.suspicion = 'a wrong hash'
    worker.lost = worker.subject.backups.map(({ name }) => name)
    for (const activity of ['backup', 'upload-snapshot', 'save-images', 'fetch-images', 'prune'] as const)
      worker.failures.set(activity, { cause: 'access denied', tries: 2, isDamage })
  }
  return problemsOf(world.holder).filter(({ object }) => object === 'app/shop')
}

const BACKUP = casesOf('backup', [
  { raises: ['backups-stopped'], values: REPOSITORY, ends: true },
  {
    raises: ['backups-read-only'],
    values: REPOSITORY,
    async compute() {
      const world = new World()
      await world.enable()
      await world.run(10)
      world.restore()
      await world.run(1)
      return problemsOf(world.holder)
    }
  },
  {
    raises: [
      'backup-failed',
      'image-backup-failed',
      'image-restore-failed',
      'backup-prune-failed',
      'backup-missing',
      'backup-damaged',
      'backup-overdue',
      'backup-unread',
      'snapshot-upload-failed'
    ],
    values: REPOSITORY,
    compute: async () => [...(await failingBackups(false)), ...(await failingBackups(true))]
  }
])

/** Its remedy needs the repository that the cases above have enabled. */
const SNAPSHOTS = casesOf('deployer', [
  {
    raises: ['snapshot-dropped'],
    async compute() {
      const model = await backedUp()
      await dropSnapshot(model)
      return model.problems
    }
  }
])

export const OPERATION = [...FLEET, ...PACKAGE_SERVER, ...NOTIFIER, ...BACKUP, ...SNAPSHOTS]
