/** The known container escapes of each runc version, and when they are reported as a problem. */
import { chmodSync } from 'node:fs'
import t from 'tap'
import { escapesOf, RuncProgram } from '../../src/hypervisor/drivers/container/runc.ts'
import { runcProblems, runcWarnings } from '../../src/placement/security-warnings.ts'
import type { PlacementView } from '../../src/placement/view.ts'

t.test('each release line of runc is safe from its own fixed version on', async t => {
  const counts = {
    '1.0.0~rc93+ds1': 5,
    '1.1.5+ds1': 5,
    '1.1.12': 4,
    '1.1.15+ds1': 4,
    '1.2.7': 4,
    '1.2.8': 1,
    '1.2.10': 1,
    '1.3.0': 4,
    '1.3.3-0ubuntu1~24.04.2': 1,
    '1.3.6': 0,
    '1.4.0-rc.2': 4,
    '1.4.0-rc.3': 1,
    '1.4.2': 1,
    '1.4.3': 0,
    '1.5.0-rc.2': 1,
    '1.5.0-rc.3': 0,
    '1.10.0': 0,
    '2.0.0': 0
  }
  t.same(Object.fromEntries(Object.keys(counts).map(version => [version, escapesOf(version).length])), counts)
})

t.test('a fix that a distribution has backported counts', async t => {
  t.same(escapesOf('1.1.5+ds1', '* Fixes CVE-2024-21626, CVE-2025-31133 and CVE-2025-52565.'), [
    'CVE-2025-52881',
    'CVE-2026-41579'
  ])
})

t.test('a vulnerable runc is a problem while somebody who is no admin may choose an image', async t => {
  const hosts = new Map([['N1', { name: 'a', offer: { runc: { version: '1.1.5', escapes: ['CVE-2025-31133'] } } }]])
  const isProblem = (kind: string, definition: object): boolean =>
    runcProblems({ hosts, rows: new Map([['R1', { kind, definition }]]) } as unknown as PlacementView, 100).length === 1
  t.ok(isProblem('person', { permission: 'operator' }))
  t.ok(isProblem('access-token', { permission: 'operator', expiresAt: 101 }))
  t.ok(isProblem('access-token', { permission: 'deployer', expiresAt: 101 }))
  t.ok(isProblem('access-token', { groups: { ops: 'admin', dev: 'operator' } }))
  t.notOk(isProblem('access-token', { permission: 'operator', expiresAt: 100 }))
  t.notOk(isProblem('person', { permission: 'admin' }))
  t.notOk(isProblem('person', { permission: 'viewer' }))
})

t.test('a runc that does not tell its version is a warning', async t => {
  const directory = t.testdir({ runc: '#!/bin/sh\nexit 1\n' })
  const before = process.cwd()
  const path = process.env['PATH']
  const program = new RuncProgram()
  process.chdir(directory)
  process.env['PATH'] = `${directory}:${path}`
  chmodSync('runc', 0o755)
  await program.check(undefined).finally(() => {
    process.chdir(before)
    process.env['PATH'] = path
  })
  const hosts = new Map([['N1', { name: 'a', offer: { runc: program.fact } }]])
  t.match(runcWarnings({ hosts } as unknown as PlacementView), [{ cause: /does not report a version.*root on a$/ }])
})
