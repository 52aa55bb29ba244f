/** When the schedules of a role catch up by default. Method: the manifests of the real SDK, and one of 0.1.8. */
import type { Control, Role } from '@hivemind/control'
import { defineRole } from '@hivemind/role'
import t from 'tap'
import { scheduleTermsOf } from '../../../src/roles/process/schedule-terms.ts'

const source = { type: 'path', at: '/opt/books' }
const clusterOf = (...versions: string[]) =>
  ({
    idsByKind: new Map(),
    members: new Map(versions.map((version, id) => [id, { name: `n${id}`, version }]))
  }) as unknown as Control

function enabledNow(holders: 'one' | 'every'): Role {
  const schedules = { monthly: { cron: '@monthly', run() {} } }
  return { ...defineRole({ name: 'books', version: '1.0.0', holders, schedules }).manifest, source } as unknown as Role
}

t.test('a role that this release has enabled catches up, once all nodes run this release', async t => {
  for (const holders of ['one', 'every'] as const) {
    t.equal(scheduleTermsOf(clusterOf('0.1.9', '0.1.9'), enabledNow(holders)).catchUp, true, holders)
    t.equal(scheduleTermsOf(clusterOf('0.1.9', '0.1.8'), enabledNow(holders)).catchUp, false, holders)
  }
})

t.test('a role that 0.1.8 has enabled does not catch up', async t => {
  const role = { ...enabledNow('one'), proposes: { resources: [], keys: [], events: [] } }
  t.equal(scheduleTermsOf(clusterOf('0.1.9'), role).catchUp, false)
})
