/** The warnings of a cluster that outgrows its supported size, or the open files of a voter. */
import { readFileSync } from 'node:fs'
import { LIMITS, nodeId } from '@hivemind/base'
import { type Member, start, type Token } from '@hivemind/control'
import t from 'tap'
import { clusterFindings } from '../../src/monitoring/cluster-findings.ts'
import { openFileFindings } from '../../src/monitoring/node-findings.ts'

t.test('one member beyond the supported size is a warning', async t => {
  const control = start()
  const add = (): unknown => control.members.set(nodeId(`m${control.members.size}`), {} as Member)
  while (control.members.size < LIMITS.membersSupported) add()
  t.same(clusterFindings(control), [])
  add()
  t.match(clusterFindings(control), [
    { type: 'cluster-size', severity: 'warning', cause: `${LIMITS.membersSupported + 1} members`, remedy: /4096 conn/ }
  ])
})

t.test('join tokens are a warning well before they reach their limit', async t => {
  const control = start()
  const add = (): unknown => control.tokens.set(`t${control.tokens.size}`, {} as Token)
  while (control.tokens.size < 7_999) add()
  t.same(clusterFindings(control), [])
  add()
  t.match(clusterFindings(control), [{ type: 'many-join-tokens', cause: /8000 .* 10000/, remedy: /epoch bump/ }])
})

t.test('a voter warns when its limit of open files is too low for its members', async t => {
  const limits = (files: number): string =>
    readFileSync('/proc/self/limits', 'utf8').replace(/^(Max open files\s+)\d+/m, `$1${files}`)
  t.same(openFileFindings('a', 5, limits(1_024)), [])
  t.match(openFileFindings('a', 500, limits(1_024)), [
    { type: 'open-files', cause: /1024 open files, but needs up to 1756/ }
  ])
  t.same(openFileFindings('a', LIMITS.membersSupported, limits(4_096)), [], "the kernel's default hard limit is enough")
  t.same(openFileFindings('a', 500, ''), [], 'an unknown limit is no problem')
})
