import t from 'tap'
import type { Member } from '../src/cluster.ts'
import type { Survey } from '../src/machine/survey.ts'
import { faultsOf, type Health, obstacleOf } from '../src/upgrade/health.ts'
import { planUpgrade } from '../src/upgrade/plan.ts'
import { ARM_SOURCE, installed, member, SOURCE } from './machines.ts'

const OLD = { version: '0.1.2' }
const RELEASE = { version: SOURCE.version, sources: [SOURCE] }

t.test('the state of a node decides whether and when it is upgraded', async t => {
  const cases: ReadonlyArray<readonly [Partial<Member>, Partial<Survey> | null, RegExp]> = [
    [OLD, OLD, /^a,b$/],
    [{}, {}, /^a$/],
    [OLD, {}, /^a,b$/],
    [{ ...OLD, condition: 'unreachable' }, { isUpgrading: true }, /^b,a$/],
    [{}, { isUpgrading: true }, /^b,a$/],
    [{ ...OLD, tags: { pool: 'web' } }, null, /^a$/],
    [OLD, null, /b could not be reached/],
    [{ condition: 'unreachable' }, {}, /b is down/],
    [{ version: '0.1.4' }, { version: '0.1.4' }, /newer than the package/],
    [OLD, { ...OLD, architecture: 'arm64' }, /CPU architecture is arm64/],
    [OLD, { ...OLD, packages: new Set() }, /by hand/]
  ]
  for (const [state, survey, expected] of cases) {
    const machines = [installed('a', OLD), ...(survey === null ? [] : [installed('b', survey)])]
    const { refusals, nodes } = planUpgrade([member('a', OLD), member('b', state)], machines, RELEASE)
    t.match(refusals.join() || nodes.map(node => node.member.name).join(), expected)
  }
})

t.test('a cluster with two kinds of processors needs two packages of one release', async t => {
  const members = [member('a', OLD), member('b', OLD)]
  const machines = [installed('a', OLD), installed('b', { ...OLD, architecture: 'arm64' })]
  const refusalsWith = (version: string) =>
    planUpgrade(members, machines, { ...RELEASE, sources: [SOURCE, { ...ARM_SOURCE, version }] }).refusals
  t.strictSame(refusalsWith('0.1.3'), [])
  t.strictSame(refusalsWith('0.1.4'), [
    'the packages have the releases 0.1.3 (new.deb) and 0.1.4 (arm.deb), expected the same for all architectures'
  ])
})

function healthOf(change: Partial<Health['status']['item']>, more: Partial<Health> = {}): Health {
  const item = {
    phase: 'member',
    degraded: false,
    commitIndex: 9,
    appliedIndex: 9,
    quorum: { voters: 3, reachable: 3 },
    agent: { version: '0.1.3', pid: 1 },
    ...change
  }
  return { status: { item, meta: { stale: false } }, roles: [], problems: [], ...more }
}

t.test('an upgrade waits for the agent and all voters', async t => {
  t.equal(obstacleOf(healthOf({}), '0.1.3', []), null)
  for (const [change, reason] of [
    [{ agent: { ...OLD, pid: 1 } }, /still runs/],
    [{ degraded: true }, /leader/],
    [{ commitIndex: 5_000 }, /catching up/],
    [{ quorum: { voters: 3, reachable: 2 } }, /2 of 3/],
    [{ quorum: { voters: 3, reachable: 3, stalled: ['b'] as string[] } }, /cannot be written on voter b/]
  ] as const)
    t.match(obstacleOf(healthOf(change), '0.1.3', []), reason)
})

t.test('a fault stops an upgrade only if it is new', async t => {
  const roles = [{ name: 'nginx', here: { state: 'refused' } }]
  const problems = [{ type: 'no-instance', object: 'route/shop', severity: 'critical', cause: 'none answers' }]
  for (const health of [healthOf({}, { roles }), healthOf({}, { problems })]) {
    t.match(obstacleOf(health, '0.1.3', []), /nginx is refused|none answers/)
    t.equal(obstacleOf(health, '0.1.3', [...faultsOf(health).keys()]), null)
  }
})
