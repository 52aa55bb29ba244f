/** The problems that the agent finds itself, while all nodes run. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { LIMITS } from '@hivemind/base'
import { type Control, start, unseenKeyClaim } from '@hivemind/control'
import type { Kernel } from '@hivemind/kernel'
import {
  clusterFindings,
  linkFindings,
  releaseFindings
} from '../../packages/node/agent/src/monitoring/cluster-findings.ts'
import { copyFindings, rollbackFindings } from '../../packages/node/agent/src/monitoring/copy-findings.ts'
import { evidenceFindings } from '../../packages/node/agent/src/monitoring/evidence/evidence-findings.ts'
import {
  cutOffFindings,
  nodeFindings,
  openFileFindings,
  relayFindings
} from '../../packages/node/agent/src/monitoring/node-findings.ts'
import { finding } from '../../packages/node/agent/src/monitoring/problem-types/index.ts'
import {
  COMPARED_FILE,
  DROPPED_FILE,
  DroppedEntries,
  oldLogFindings,
  splitFindings
} from '../../packages/node/agent/src/monitoring/recovery-findings.ts'
import { RecoveryKeyCheck } from '../../packages/node/agent/src/monitoring/recovery-key-findings.ts'
import { loopFindings, roleFindings, upgradeFindings } from '../../packages/node/agent/src/roles/role-reports.ts'
import { ROLE_PROBLEMS_MAX, readProblems } from '../../packages/sdk/role/src/monitoring/problems.ts'
import { casesOf, dryRun } from './case.ts'

const mapOf = (entries: object): Map<string, unknown> => new Map(Object.entries(entries))
const members = mapOf(Object.fromEntries(['a', 'b', 'c'].map(name => [name, { name, addresses: ['$a'] }])))
const controlWith = (fields: object): Control => ({ ...start(), members, voters: ['a'], ...fields }) as never

/** The node `c`, which follows the leader `a` and is connected to `b`. */
const kernelWith = (fields: object): Kernel =>
  ({
    self: 'c',
    name: 'c',
    phase: 'member',
    mode: 'follow',
    tick: 0,
    leaderSeenAt: 0,
    control: controlWith({}),
    upstream: { leader: 'a' },
    open: new Set(['b']),
    evictionNotice: null,
    otherLineages: new Map(),
    doubtedPeers: new Set(),
    vouchedPeers: new Set(),
    ...fields
  }) as never
const WITHOUT_LEADER = { tick: 10_000 }

const roleIn = (state: string) => roleFindings('pages', 'a', { state, problem: '', crashes: 0, report: '' } as never)

export const AGENT = casesOf('agent', [
  { raises: ['log-level-changed'], make: ['debug log-level warn --for 1h'], ends: true },
  { raises: ['trace-on'], make: ['debug trace on --for 1h'], ends: true },
  { raises: ['process-failed'], make: ['process add pages --on a --detach'], options: { 'process start': '--detach' } },
  { raises: ['problems-unknown role/pages'], options: dryRun('role update') },
  {
    raises: ['update-stopped'],
    make: ['role update wiki $PWD/bad-wiki.ts --detach'],
    options: { '--resume': '--detach' },
    ends: true
  },
  { raises: ['role-failing', 'role-not-ready'], compute: () => [...roleIn('refused'), ...roleIn('starting')] },
  {
    raises: ['role-failing', 'role-looping'],
    values: { SOURCE: '$PWD/pages.ts' },
    options: dryRun('role update'),
    compute: () => [
      ...roleFindings('pages', 'a', { state: 'failing', stalled: true, problem: 'no progress', crashes: 0 } as never),
      ...loopFindings('pages', 'a', 'it has written in every reconcile')
    ]
  },
  {
    raises: ['unconfirmed'],
    compute: () =>
      evidenceFindings(controlWith({ members: mapOf({ a: { name: 'a' } }) }), () => ({
        waitsFor: 'role nginx is not ready',
        behind: {}
      }))
  },
  {
    raises: ['upgrade-unfinished'],
    compute() {
      const roles = mapOf({ nginx: { source: { type: 'package', at: 'nginx' } } })
      return upgradeFindings(controlWith({ roles, members: new Map() }), 'nginx', { performs: ['more/1'] } as never)
    }
  },
  {
    raises: ['disk-full', 'https-closed'],
    values: { OPTIONS: '--listen 127.0.0.1:7443' },
    compute: () => nodeFindings('a', 'the disk is full', { problem: 'the port is in use' } as never)
  },
  {
    raises: ['node-copied', 'disk-rolled-back'],
    compute: () => [
      ...copyFindings(
        controlWith({}),
        [{ member: 'c' as never, copy: ['10.0.0.9:7400'], original: ['$a'], atMs: 0 }],
        0
      ),
      ...rollbackFindings('c', { names: ['volume.orders'], period: 'yesterday', record: 'rolled-back' })
    ]
  },
  {
    raises: ['node-preparing', 'node-leaving'],
    options: dryRun('node remove', 'node drain'),
    compute() {
      const setup = { ready: [], inherited: [] }
      const departure = { report: { failed: ['pages'] } }
      const members = mapOf({ a: { id: 'a', name: 'a', setup }, c: { id: 'c', name: 'c', departure } })
      const roles = mapOf({
        pages: {
          id: 'pages',
          config: {},
          prepares: true,
          holders: 0,
          members: [],
          requires: [],
          watches: { resources: [] }
        }
      })
      return clusterFindings(controlWith({ members, roles }))
    }
  },
  {
    raises: ['not-torn-down'],
    make: ['resource create hivemind-teardown d-9 -d {"name":"d","roles":["pages"]}'],
    options: { 'resource remove': '--yes' },
    ends: true
  },
  {
    raises: ['node-too-old'],
    options: dryRun('node remove'),
    compute: () => releaseFindings(controlWith({ members: mapOf({ c: { id: 'c', name: 'c', version: '0.1.7' } }) }))
  },
  { raises: ['open-files'], compute: () => openFileFindings('a', 3, 'Max open files 64') },
  {
    raises: ['cluster-size', 'log-forged'],
    values: { NODE: 'c' },
    options: dryRun('node remove'),
    compute: () => [
      ...clusterFindings(controlWith({ members: mapOf(Array(LIMITS.membersSupported + 1).fill({})) })),
      ...relayFindings(kernelWith({ name: 'b', forgedAt: mapOf({ c: 0 }) }))
    ]
  },
  {
    raises: ['many-join-tokens'],
    compute: () => clusterFindings(controlWith({ tokens: mapOf(Array(LIMITS.tokensMax).fill({})) }))
  },
  { raises: ['relayed'], compute: () => cutOffFindings(kernelWith({ pull: { from: 'b' } })) },
  {
    raises: ['old-log', 'unknown-voters'],
    on: 'c',
    compute: () =>
      [{ otherLineages: mapOf({ b: 9 }) }, { doubtedPeers: new Set(['b']) }].flatMap(fields =>
        oldLogFindings(kernelWith({ ...WITHOUT_LEADER, ...fields }))
      )
  },
  {
    raises: ['entries-dropped'],
    async compute() {
      mkdirSync('archive/1', { recursive: true })
      for (const file of [COMPARED_FILE, DROPPED_FILE]) writeFileSync(`archive/1/${file}`, '1')
      return await new DroppedEntries({ kernel: kernelWith({}), dataDirectory: '.' } as never, {} as never).findings()
    }
  },
  {
    raises: ['more-problems'],
    compute: () => readProblems('pages', Array(ROLE_PROBLEMS_MAX + 1).fill(roleIn('refused')[0]))
  },
  {
    raises: ['role-reveals-secret'],
    input: 'recovery.key',
    values: { NAME: 'smtp' },
    compute: () =>
      clusterFindings(
        controlWith({ jobs: mapOf({ mail: { id: 'mail', task: { role: 'pages', input: { token: 'a1' } } } }) })
      )
  },
  {
    raises: ['rotation-unfinished', 'recovery-key-unseen'],
    input: 'recovery.key',
    compute() {
      const keys = mapOf({ [unseenKeyClaim('').key]: {} })
      const control = controlWith({ secrets: mapOf({ one: { key: 'old' } }), keys })
      return [...clusterFindings(control), ...new RecoveryKeyCheck().findings(control)]
    }
  }
])

/** Its remedy makes `c` the second voter. */
export const LOST_VOTER = casesOf('agent', [
  {
    raises: ['unreachable', 'link-broken', 'node-behind', 'log-stalled', 'disk-slow'],
    before: ['cp add b'],
    values: { NEW: 'c' },
    compute: () => [
      ...clusterFindings(controlWith({ voters: ['b'], failures: mapOf({ b: { id: 'b', returned: null } }) })),
      ...linkFindings(controlWith({}), [{ voter: 'b', member: 'c' } as never]),
      finding('node-behind', 'node/b', { node: 'b', isVoter: true, cause: 'disk-hangs' }),
      finding('log-stalled', 'cluster', { voters: ['b'] }),
      finding('disk-slow', 'node/b', { node: 'b', isVoter: true })
    ]
  }
])

/** Its remedy stops `c`. */
export const SPLIT_CLUSTER = casesOf('agent', [
  {
    raises: ['split-cluster'],
    on: 'c',
    compute: () => splitFindings(kernelWith({ mode: 'raft', evictionNotice: { from: 'a', at: 0 } }))
  }
])
