/** Remedies keep their commands whole, and follow the code of a failure whatever its words are. */
import {
  type DataSources,
  hasDamagedBackup,
  type ProblemCode,
  recoveryAdvice,
  replacementRows,
  restoreStatus
} from '@hivemind/contracts'
import { parseProblems } from '@hivemind/role/protocol'
import t from 'tap'
import { CodedError, problemCodeOf } from '../../src/hypervisor/driver.ts'
import { failureOf } from '../../src/hypervisor/drivers/container/health/checks.ts'
import { GuestReport } from '../../src/hypervisor/guests/guest-report.ts'
import { hypervisorProblems } from '../../src/hypervisor/problems.ts'
import { guestProblemTypes } from '../../src/placement/problem-types/guests.ts'
import { newVm, type Replica } from '../../src/shared/vm.ts'
import { storedVm } from '../support/records.ts'

t.test('the advice for two lost volumes reaches the agent with all its commands', async t => {
  const node = { id: 'N2', name: 'frankfurt-2', reachable: true, facts: {} }
  const lost = (key: string): DataSources => ({
    name: `shop_${key}`,
    app: 'shop',
    disk: { state: 'lost' },
    standby: undefined,
    replacement: undefined,
    kept: [{ id: `R${key}`, node, wasStandby: true, returnsBy: 'adopt' }],
    backup: { name: 'b1', at: 1, atText: '2026-01-01 03:00' }
  })
  const advice = recoveryAdvice([lost('data'), lost('uploads')])
  const [sent] = parseProblems([{ type: 'no-node', object: 'vm/volume.shop_data', severity: 'critical', ...advice }])
  t.match(sent?.remedy, /^.{400,} shop_uploads --app shop$/)
  t.strictSame(
    sent?.steps?.map(({ command }) => command?.join(' ')),
    [
      'hivemind volume adopt Rdata --node frankfurt-2 --as shop_data',
      'hivemind volume define shop_data --app shop',
      'hivemind volume adopt Ruploads --node frankfurt-2 --as shop_uploads',
      'hivemind volume define shop_uploads --app shop'
    ]
  )
})

t.test('the remedy of a replica follows the code of its failure', async t => {
  const replica = { application: 'shop', service: 'web' }
  const vm = { ...storedVm(newVm('web'), {}), type: 'replica', replica } as unknown as Replica
  const remedyOf = (failure: string, code: ProblemCode): string | undefined =>
    hypervisorProblems([{ name: 'web', vm, shouldRun: true, failure, code }], new Map(), 'a')[0]?.remedy
  t.match(remedyOf('no room', 'full-disk'), /^Replacing the replica/)
  t.match(remedyOf('no room', 'full-shared-disk'), /^Restart the service that filled the disk/)
  t.match(remedyOf('its disk is full', 'other'), /^Read its output.* again \(hivemind apply\)/)
})

t.test('the remedy of a machine saves a deleted disk before it stops, and knows of its backup', async t => {
  const verbsOf = (code: ProblemCode, definition = {}): string | undefined => {
    const vm = storedVm(newVm('web'), definition)
    return hypervisorProblems([{ name: 'web', vm, shouldRun: true, failure: 'why', code }], new Map(), 'a')[0]
      ?.steps?.flatMap(({ command }) => command?.[2] ?? [])
      .join(' ')
  }
  t.equal(verbsOf('halted'), 'logs stop start show')
  t.equal(verbsOf('deleted-disk'), 'snapshot stop restore start show')
  t.equal(verbsOf('missing-disk'), 'snapshots provision show')
  t.equal(verbsOf('missing-disk', { backup: 'daily' }), 'snapshots restore-backup show')
  t.equal(verbsOf('no-disks', { backup: 'daily' }), 'disks restore-backup show')
})

t.test('a replica without a node is told what it asks for, and where to change that', async t => {
  const vm = { type: 'replica', nodeTags: 'zone=x', replica: { application: 'shop', service: 'web' } } as Replica
  t.match(
    guestProblemTypes['no-node'].remedy({ vm, why: '', isDown: false, absentNode: undefined, recovery: undefined }),
    [{ text: 'tags that match zone=x' }, { text: 'the service web', command: ['hivemind', 'apply'] }]
  )
})

t.test('the exit code of a health check whose program is missing is explained', async t => {
  t.strictSame([1, 127].map(failureOf), ['it exited with code 1', 'it exited with code 127 (command not found)'])
})

t.test('a fact has the code of a failure for as long as it has its text', async t => {
  const report = new GuestReport('R1', { log: () => {}, changed: () => {} })
  const error = new Error('it cannot start', { cause: new CodedError('full-disk', 'no room') })
  report.failUnknown(error.message, false, problemCodeOf(error))
  report.refuse(1)
  t.equal(report.fact?.problemCode, 'full-disk')
  report.retract(error.message)
  t.equal(report.fact?.problemCode, undefined)
})

t.test('a restore is judged by the code of a report, and not by its words', async t => {
  const rows = replacementRows([{ name: 'volume.data', tags: {}, definition: {} }], 'abcdef0123456789', 1, [])
  for (const [problem, problemCode, expected] of [
    ['half done', 'restoring', 'progress'],
    ['bad pack', 'damaged-backup', 'damage'],
    ['an error while restoring its backup', 'other', 'obstacle']
  ] as const) {
    const status = restoreStatus(rows, () => ({ problem, problemCode }))
    const found = status && (hasDamagedBackup(status) ? 'damage' : status.obstacle === '' ? 'progress' : 'obstacle')
    t.equal(found, expected, problem)
  }
})
