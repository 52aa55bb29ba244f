/**
 * Goal: a role that has worked on a node cleans up there once it is lost, even if nothing of it ran at that moment.
 * Method: real role processes under real supervisors; the next agent starts in the same directory.
 */
import { existsSync, readFileSync, renameSync } from 'node:fs'
import t from 'tap'
import { makeNode, role, root, until, writeSimpleRole } from '../../fixtures/role-node.ts'

/** A role that writes what it does to a file. */
const writeTidyRole = (name: string, reconcile = ''): string =>
  writeSimpleRole(
    name,
    `
  reconcile (_, { fence }) {
    process.getBuiltinModule('node:fs').appendFileSync('done', 'work ' + fence + '\\n')
    ${reconcile}
  },
  release (reason, { fence }) {
    process.getBuiltinModule('node:fs').appendFileSync('done', reason + ' ' + fence + '\\n')
  }`
  )
const done = (name: string): string => {
  try {
    return readFileSync(`${root}/roles/${name}/done`, 'utf8').trim().replaceAll('\n', ', ')
  } catch {
    return ''
  }
}

t.test('a role that was disabled while its agent was down cleans up when it returns', async t => {
  const before = makeNode()
  before.enable(role('absent', writeTidyRole('absent')))
  before.grant('absent', 7)
  await until('the role', () => before.roles.localStatus('absent')?.state === 'ready')
  await before.roles.stop()
  t.equal(done('absent'), 'work 7, stopping 7')
  const after = makeNode()
  await until('the cleanup', () => done('absent') === 'work 7, stopping 7, removed 7')
  await until('its record to be gone', () => !existsSync(`${root}/roles/.worked/absent`))
  await after.roles.stop()
})

t.test('a role that is lost while its process is down cleans up', async t => {
  const { roles, enable, grant, control } = makeNode()
  enable(role('breaks', writeTidyRole('breaks', 'process.exit(1)')))
  grant('breaks', 7)
  await until('its crash', () => roles.localStatus('breaks')?.state === 'waiting')
  control.roles.delete('breaks')
  roles.reconcile()
  await until('the cleanup', () => /removed 7$/.test(done('breaks')))
  t.equal(roles.localStatus('breaks'), null)
  await roles.stop()
})

t.test('a role that lost the quorum, and its process, cleans up for good when it is removed', async t => {
  const { roles, enable, grant, control, conditions } = makeNode()
  enable(role('cut', writeTidyRole('cut')))
  grant('cut', 7)
  await until('the role', () => roles.localStatus('cut')?.state === 'ready')
  conditions.degraded = true
  roles.reconcile()
  await until('its suspension', () => done('cut') === 'work 7, degraded 7')
  process.kill(roles.localStatus('cut')?.pid ?? 0, 'SIGKILL')
  await until('the end of its process', () => roles.localStatus('cut')?.pid === null)
  control.roles.delete('cut')
  roles.reconcile()
  await until('the cleanup', () => /removed/.test(done('cut')))
  t.equal(done('cut'), 'work 7, degraded 7, removed 7')
  await roles.stop()
})

t.test('a role whose code is gone is reported, and cleans up when the code is back', async t => {
  const before = makeNode()
  const path = writeTidyRole('lost')
  before.enable(role('lost', path))
  before.grant('lost', 7)
  await until('the role', () => before.roles.localStatus('lost')?.state === 'ready')
  await before.roles.stop()
  renameSync(path, `${path}.gone`)
  const after = makeNode()
  const problem = await until('the report', () => after.roles.cleanupProblem('lost') || null)
  t.match(problem, /HIVE_ROLE_LOAD: .*lost/)
  t.match(after.lines.join('\n'), /the role was removed, and could not clean up on this node: HIVE_ROLE_LOAD/)
  await after.roles.stop()
  renameSync(`${path}.gone`, path)
  const last = makeNode()
  await until('the cleanup', () => /removed 7$/.test(done('lost')))
  t.equal(last.roles.cleanupProblem('lost'), '')
  await last.roles.stop()
})
