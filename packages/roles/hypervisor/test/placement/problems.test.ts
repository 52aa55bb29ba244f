/** The problems of guests, as tables. */

import { BACKUP_RECORD } from '@hivemind/contracts'
import t from 'tap'
import { mustWait } from '../../src/hypervisor/drivers/container/restart.ts'
import { Restarts } from '../../src/hypervisor/guests/guest-actions.ts'
import { GuestReport, NO_FACT } from '../../src/hypervisor/guests/guest-report.ts'
import type { Listed } from '../../src/placement/kept/discard-advice.ts'
import { placementProblems } from '../../src/placement/problems.ts'
import type { Host, PlacementView } from '../../src/placement/view.ts'
import { startAdvice, whereAdvice } from '../../src/shared/advice.ts'
import { factName, type GuestFact, hypervisorFact } from '../../src/shared/facts.ts'
import { newVm, type PublishedVm } from '../../src/shared/vm.ts'
import { storedVm } from '../support/records.ts'
import { Cluster, OFFER } from './placement-cluster.ts'

const NOW = 3_600_000
const VM = storedVm(newVm('web'), { id: 'R1', parent: 'a', wanted: 'running', installed: true, install: 1, run: 1 })

function viewOf(vm: Partial<PublishedVm>, fact: Partial<GuestFact>, over: Partial<Host>): PlacementView {
  const host: Host = {
    id: 'a',
    name: 'a',
    reachable: true,
    isDraining: false,
    tags: {},
    fence: null,
    offer: hypervisorFact.parse(OFFER),
    guests: new Map([[factName(VM.id), { ...NO_FACT, state: 'running', install: 1, run: 1, ...fact }]]),
    ...over
  }
  return {
    vms: new Map([[VM.id, storedVm(VM, vm)]]),
    hosts: new Map([['a', host]]),
    rows: new Map(),
    members: new Map(),
    invalid: [],
    networks: [],
    nodeAddresses: [],
    images: [],
    fences: []
  }
}

const CASES: ReadonlyArray<readonly [string, Partial<PublishedVm>, Partial<GuestFact>, Partial<Host>, RegExp]> = [
  ['a guest that runs', {}, {}, {}, /^$/],
  ['one that starts', {}, { state: 'starting', since: NOW - 60_000 }, {}, /^$/],
  ['one whose image takes long', {}, { state: 'installing' }, {}, /^$/],
  ['one whose node reports why it fails', {}, { state: 'starting', problem: 'exit code 1' }, {}, /^$/],
  ['one that fits nowhere', { parent: '', memoryMiB: 1e6 }, {}, {}, /^critical no-node: .*no node can run it/],
  ['one that never starts', {}, { state: 'starting' }, {}, /^critical not-as-ordered: .*running, and is starting$/],
  ['one on a lost node', {}, {}, { reachable: false }, /^critical not-as-ordered: .*a is unreachable$/],
  ['one whose move was given up', { problem: 'it did not move: b is unreachable' }, {}, {}, /^info not-as-ordered/],
  ['one whose failed move has other words', { problem: 'b refused it' }, {}, {}, /^info not-as-ordered/],
  ['one that cannot leave', {}, {}, { isDraining: true }, /^warning not-as-ordered: .*cannot leave a/]
]
for (const [what, vm, fact, over, expected] of CASES) {
  t.test(what, async t => {
    const view = viewOf(vm, fact, over)
    t.match(
      placementProblems(view, NOW)
        .map(one => `${one.severity} ${one.type}: ${one.cause}`)
        .join('\n'),
      expected
    )
  })
}

t.test('the remedy for a machine whose node is away or has left names its backup', async t => {
  const remedyOf = (vm: Partial<PublishedVm>, saved: string): string | undefined => {
    const part = { type: 'machine', name: saved, snapshot: 'a'.repeat(64), files: 1, bytes: 1, addedBytes: 1 }
    const record = {
      id: 'B1',
      kind: BACKUP_RECORD.name,
      name: 'b1',
      parent: '',
      tags: {},
      keys: [],
      version: 1,
      changedIndex: 1,
      definition: { subject: `vm/${saved}`, at: 60_000, secret: 'key', parts: [part] }
    }
    const view = { ...viewOf(vm, {}, { reachable: false }), rows: new Map([[record.id, record]]) }
    return placementProblems(view, NOW)[0]?.remedy
  }
  t.match(remedyOf({}, 'web'), /^Bring a back, or lose the data written after 1970.*: hivemind vm restore-backup web$/)
  t.match(
    remedyOf({ parent: '', made: 1, placed: 1 }, 'web'),
    /^Lose the data written .*: hivemind vm restore-backup web$/
  )
  t.equal(
    remedyOf({}, 'other'),
    'Bring a back. For its state: hivemind vm show web. To abandon its files instead, switch a off, and run: ' +
      'hivemind vm fence a --reason off. Then reinstall it on another node: hivemind vm provision web --name web'
  )
})

t.test('discarding kept disks is advised only while their application has no other problem', async t => {
  const kept = {
    id: 'R0',
    name: 'web',
    why: 'it was replaced',
    install: 1,
    origin: 0,
    run: null,
    isShared: false,
    addresses: [],
    deleteAt: 0
  }
  const advisesDiscard = (listed: Listed, fact: Partial<GuestFact> = {}): boolean | undefined => {
    const guests = new Map<string, GuestFact>([
      ['r0', { ...NO_FACT, kept }],
      ['r1', { ...NO_FACT, state: 'running', install: 1, run: 1, ...fact }]
    ])
    return placementProblems(viewOf({ tags: { 'hivemind-app': 'shop' } }, {}, { guests }), NOW, listed)
      .find(({ type }) => type === 'kept-disks')
      ?.remedy.includes('vm discard')
  }
  t.equal(advisesDiscard([{ type: 'kept-disks', object: 'vm/web' }]), true)
  t.equal(advisesDiscard([{ type: 'no-instance', object: 'route/blog', dependsOn: ['app/blog/web'] }]), true)
  t.equal(advisesDiscard([{ type: 'no-instance', object: 'route/shop', dependsOn: ['app/shop/web'] }]), false)
  t.equal(advisesDiscard([{ type: 'replicas-missing', object: 'app/shop/db' }]), false)
  t.equal(advisesDiscard([{ type: 'server-errors', object: 'route/shop' }]), false)
  t.equal(advisesDiscard([], { state: 'starting' }), false, 'before the problem is listed')
  for (const type of ['restore-lacks-space', 'standby-missing', 'conversion-fails', 'growth-fails', 'disk-oversized'])
    t.equal(advisesDiscard([{ type, object: 'vm/web' }]), true, `${type} may need their space`)
  const fails = [{ type: 'guest-fails', object: 'vm/web' }]
  t.equal(advisesDiscard(fails, { problemCode: 'full-disk' }), true, 'so may a full disk')
  t.equal(advisesDiscard(fails, { problemCode: 'full-disk', state: 'starting' }), false)
  t.equal(advisesDiscard(fails, { problemCode: 'other' }), false)
  t.equal(advisesDiscard(null), false, 'while problems are unknown')
})

t.test('kept disks that were written after their replacement name the period, and how to save them', async t => {
  const textOf = (writtenAt: number, abandonedAt: Record<string, number>): string => {
    const kept = {
      id: 'R0',
      name: 'web',
      why: 'replaced',
      install: 1,
      origin: 0,
      run: null,
      isShared: false,
      addresses: [],
      deleteAt: 0,
      writtenAt
    }
    const guests = new Map<string, GuestFact>([
      ['r0', { ...NO_FACT, kept }],
      ['r1', { ...NO_FACT, state: 'running', install: 1, run: 1 }]
    ])
    const view = viewOf({ replaced: { set: '', at: 1, ids: ['R0'], abandonedAt } }, {}, { guests })
    return placementProblems(view, NOW, [])
      .map(({ cause, remedy }) => `${cause}. ${remedy}`)
      .join()
  }
  t.match(
    textOf(9_000, { R0: 5_000 }),
    /between \S+:05.000Z and \S+:09.000Z\. No other copy .*vm adopt R0 --node a --as/
  )
  t.match(textOf(4_000, { R0: 5_000 }), /: replaced\. If the restored data is correct/)
  t.match(
    textOf(9_000, {}),
    /: replaced\. If the restored data is correct/,
    'their node has stopped the writers in time'
  )
})

t.test('disks that a restore has replaced are only info, unless they may have writes that nobody has seen', async t => {
  const severityOf = (history: object, ...copies: readonly object[]): string => {
    const facts = copies.map((fields, at) => {
      const kept = { id: `K${at}`, name: 'web', why: '', install: 1, origin: 0, run: null, deleteAt: 0, ...fields }
      return [factName(kept.id), { ...NO_FACT, kept: { ...kept, isShared: false, addresses: [] as string[] } }] as const
    })
    const view = viewOf({ replaced: { set: '', at: 1, ids: ['K0'], ...history } }, {}, { guests: new Map(facts) })
    return placementProblems(view, NOW, [])
      .filter(({ type }) => type === 'kept-disks')
      .map(one => one.severity)
      .join()
  }
  t.equal(severityOf({}, {}), 'info')
  t.equal(severityOf({ abandonedAt: { K0: 5_000 } }, { writtenAt: 9_000 }), 'warning', 'late writes')
  t.equal(severityOf({ abandonedAt: { K0: 5_000 } }, { writtenAt: 4_000 }), 'warning', 'their node was away')
  t.equal(severityOf({ lostAfter: 1_000 }, {}), 'warning', 'a failover')
  t.equal(severityOf({}, { isMounted: true }), 'warning', 'still in use')
  t.equal(severityOf({}, {}, {}), 'warning', 'beside disks that the log does not know')
})

t.test('a guest that keeps crashing has a problem until it is stable, or gets another order', async t => {
  const restarts = new Restarts()
  const found = [0, 60_000, 120_000].map(atMs => {
    restarts.started(VM, atMs)
    return restarts.problemOf(VM, atMs) !== ''
  })
  t.same(found, [false, false, true])
  t.match(restarts.problemOf(VM, 120_000, { run: 1, code: 3, outcome: 'failed' }), /keeps crashing.*exit code 3$/)
  t.equal(restarts.problemOf({ ...VM, run: 2 }, 120_000), '')
  t.same(
    [239_000, 240_000].map(atMs => restarts.problemOf(VM, atMs) !== ''),
    [true, false]
  )
})

t.test('a container does not wait for a time that a wrong clock has left', async t => {
  t.same(
    [0, 60_000, 3_600_000].map(leftMs => mustWait(NOW + leftMs, NOW)),
    [false, true, false]
  )
})

t.test('a report of progress does not count as a failure', async t => {
  const report = new GuestReport('R1', { log: () => {}, changed: () => {} })
  report.publish(NO_FACT)
  report.show('fetches its image: 20 %')
  t.equal(report.failure, '')
  report.fail('no space left')
  t.equal(report.failure, 'no space left')
})

t.test('errors about a replica name its application, and those about a guest a vm command', async t => {
  const replica = storedVm(VM, { driver: 'container', replica: { application: 'shop', service: 'web' } as never })
  t.same(
    [startAdvice(replica), whereAdvice(replica)],
    ['see why: hivemind app show shop', 'hivemind app show shop shows where it is']
  )
  t.same(
    [startAdvice(VM), whereAdvice(VM)],
    ['start it with: hivemind vm start web', 'hivemind vm list shows where it is']
  )
})

t.test('vm nodes and vm show say where virtual machines are emulated', async t => {
  const cluster = new Cluster()
  t.teardown(async () => await cluster.role.stop())
  Object.assign(cluster.offers, { a: { features: ['kvm'] }, b: { features: ['emulated'] } })
  cluster.update()
  await cluster.run('define', { name: 'web', hint: 'b' })
  await cluster.run('start', { names: ['web'] })
  t.match(
    await cluster.role.ask('vm-nodes', {}),
    ['kvm', 'emulated', null].map(virtualization => ({ virtualization }))
  )
  t.match(await cluster.role.ask('vm-show', { name: 'web' }), { node: 'b', virtualization: 'emulated' })
})
