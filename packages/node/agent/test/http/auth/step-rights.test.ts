/** Goal: a caller learns who can take the steps that it may not, and gets none that are withheld. Method: tables. */
import { hivemind, step, type TokenScope } from '@hivemind/base'
import { start } from '@hivemind/control'
import type { Asker, ClusterProblem } from '@hivemind/role/protocol'
import t from 'tap'
import { ScopedView } from '../../../src/http/auth/scoped-view.ts'
import { stepMarker } from '../../../src/http/auth/step-rights.ts'

const control = start()
const scope: TokenScope = { apps: ['shop'], hosts: [], grants: [], memoryMiB: 0, diskMiB: 0 }
const ASKERS: readonly Asker[] = [
  { permission: 'viewer' },
  { permission: 'deployer', scope },
  { permission: 'deployer', scope: { ...scope, grants: ['restores'] } },
  { permission: 'operator' },
  { permission: 'admin' },
  { permission: 'viewer', isLocal: true, isVoter: false },
  { permission: 'admin', isLocal: true, isVoter: true }
]

t.test('a step says who can take it only to those who cannot', async t => {
  for (const [command, wanted] of [
    [hivemind`why shop`, '- - - - - - -'],
    [hivemind`cp peers`, '- operator operator - - - -'],
    [hivemind`app restart shop`, 'operator - - - - operator -'],
    [hivemind`app restore shop`, 'operator operator - - - operator -'],
    [hivemind`pool change web --maximum 9`, 'operator operator operator - - operator -'],
    [hivemind`pool change web --image=x`, 'admin admin admin admin - admin -'],
    [hivemind`resource remove note/a`, 'operator operator operator - - operator -'],
    [hivemind`resource remove access-token/a`, 'admin admin admin admin - admin -'],
    [hivemind`node remove b`, 'admin admin admin admin - admin -'],
    [hivemind`agent stop`, 'root root root root root - -'],
    [hivemind`team command`, '- - - - - - -'],
    [['docker', 'node', 'remove'], '- - - - - - -']
  ] as const) {
    const reported = { steps: [{ ...step('Run ', command), needs: 'forged' }] }
    const found = ASKERS.map(asker => stepMarker(asker, control)(reported).steps[0]?.needs ?? '-')
    t.equal(found.join(' '), wanted, command.join(' '))
  }
})

const plain: ClusterProblem = {
  role: 'hivemind-backup',
  type: 'backup-failed',
  object: 'app/shop',
  severity: 'warning',
  cause: 's3:vault is full',
  remedy: 'Empty s3:vault.',
  since: 0,
  nodes: [],
  nodeCount: 0
}
const declared = { ...plain, steps: [step(plain.remedy)] }

t.test('a problem without steps gets none', async t => {
  t.strictSame(stepMarker({ permission: 'viewer' }, control)(plain), plain)
})

t.test('a deployer does not get the steps of a remedy that is withheld', async t => {
  const shown = new ScopedView(scope, control).problems([declared])
  t.equal(shown.length, 1)
  t.notMatch(JSON.stringify(shown), /vault/)
})
