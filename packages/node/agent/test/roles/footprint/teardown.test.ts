/** The teardown of a node: when its preparing roles may clean up, what it reports, and a `release` that throws. */
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { type RemainingRole, teardownProgress } from '../../../src/roles/node-phases.ts'
import { makeNode, role, root, until, writeSimpleRole } from '../../fixtures/role-node.ts'

const web = { id: 'web', holders: 0, hasFailed: false }
const firewall = { id: 'firewall', holders: 0, prepares: true, hasFailed: false } as const
const failed = (one: RemainingRole): RemainingRole => ({ ...one, hasFailed: true })

const PROGRESS: ReadonlyArray<readonly [string, readonly RemainingRole[], boolean, boolean, string[] | null]> = [
  // title, remaining roles, whether a process runs; whether all has stopped, the report
  ['another role is stopping', [web, firewall], false, false, null],
  ['a process is stopping', [firewall], true, false, null],
  ['only a preparing role is left', [firewall], false, true, null],
  ['another role has failed', [failed(web), firewall], false, true, null],
  ['all have failed', [failed(web), failed(firewall)], false, true, ['firewall', 'web']],
  ['an elected role stays', [{ ...web, holders: 1 }], false, true, []],
  ['an elected role has failed', [failed({ ...web, holders: 1 })], false, true, []]
]

t.test('the preparing roles wait for all others, and the report waits for all', async t => {
  for (const [title, remaining, runsProcesses, hasStopped, report] of PROGRESS)
    t.strictSame(teardownProgress(remaining, runsProcesses), { hasStopped, failed: report }, title)
})

t.test('a disabled role whose release throws keeps its duty to clean up, also across a restart', async t => {
  const release = `release(reason) {
    if (reason === 'removed' && process.getBuiltinModule('node:fs').existsSync('${root}/broken')) throw new Error('503')
  }`
  writeFileSync(`${root}/broken`, '')
  const first = makeNode()
  first.enable(role('stubborn', writeSimpleRole('stubborn', `reconcile() {}, ${release}`)))
  first.grant('stubborn', 7)
  await until('the role', () => first.roles.localStatus('stubborn')?.state === 'ready')
  first.control.roles.delete('stubborn')
  t.match(await until('the failure', () => first.roles.cleanupProblem('stubborn') || null), /^503/)
  await first.roles.stop()
  const second = makeNode()
  t.match(await until('the failure of the retry', () => second.roles.cleanupProblem('stubborn') || null), /^503/)
  await second.roles.stop()
  rmSync(`${root}/broken`)
  const third = makeNode()
  await until('its record to be gone', () => !existsSync(`${root}/roles/.worked/stubborn`))
  await third.roles.stop()
})
