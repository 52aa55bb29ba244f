/** A check or report without a result is a problem, and hides no other. */
import { brotliCompressSync } from 'node:zlib'
import { start } from '@hivemind/control'
import t from 'tap'
import type { Finding } from '../../src/monitoring/finding.ts'
import { findingsOf, Readings } from '../../src/monitoring/host/readings.ts'
import { decodeProblems } from '../../src/monitoring/problem-decoding.ts'
import { RoleReports } from '../../src/roles/role-reports.ts'

const LEAK = {
  role: 'pumps',
  type: 'leak',
  object: 'pump/a',
  severity: 'critical',
  cause: 'it leaks',
  remedy: 'Close it.',
  since: 5
} as const
const LOG = { warn() {} }
const UNKNOWN = 'warning: not all problems of b are known:'

const linesOf = (all: readonly Finding[]): string[] => all.map(({ severity, cause }) => `${severity}: ${cause}`)
const packed = (text: string): Uint8Array => brotliCompressSync(text, { params: { 1: 1 } })

t.test('an invalid entry of a fact erases no other', async t => {
  t.strictSame(linesOf(decodeProblems(packed(JSON.stringify([{ ...LEAK, since: 1e30 }, LEAK])), 'b', 0)), [
    'critical: it leaks',
    `${UNKNOWN} a part of its report cannot be read`
  ])
})

t.test('a fact that is invalid, or huge when unpacked, leaves the problems of its node unknown', async t => {
  for (const fact of [packed('{}'), packed(`[${' '.repeat(1_000_000)}]`), new Uint8Array([1, 2, 3])])
    t.strictSame(linesOf(decodeProblems(fact, 'b', 0)), [`${UNKNOWN} its report cannot be read`])
})

t.test('an invalid entry in the answer of a role erases no other', async t => {
  for (const [entry, why] of [
    [{ unknown: 'no severity' }, 'no severity'],
    [null, 'a reported problem cannot be read']
  ]) {
    const role = {
      manifest: null,
      writeLoop: '',
      keepsExiting: false,
      ask: async () => [LEAK, entry],
      localStatus: () => ({ state: 'ready', problem: '', crashes: 0 }) as never
    }
    const log = { movedIndex: () => 1, isOnHold: () => false, warn() {} }
    const found = await new RoleReports('b', new Map([['pumps', role]]), start, () => null, log).findings()
    t.match(found[0]?.remedy, /^Fix the role's code, .* role update pumps$/)
    t.strictSame(linesOf(found), [`warning: role pumps does not report its problems: ${why}`, 'critical: it leaks'])
  }
})

t.test('a check that throws keeps its findings, and is unknown until it works again', async t => {
  let check = (): readonly Finding[] => [LEAK]
  const readings = new Readings({ 'the pumps': () => check() }, LOG)
  await readings.refresh()
  check = () => {
    throw new Error('EIO')
  }
  await readings.refresh()
  t.strictSame(linesOf(findingsOf('b', readings.latest())), [
    'critical: it leaks',
    `${UNKNOWN} the check of the pumps fails (EIO)`
  ])
  check = () => []
  await readings.refresh()
  t.strictSame(findingsOf('b', readings.latest()), [])
})

t.test('a check that hangs holds up no other, runs only once, and is unknown after a minute', async t => {
  let starts = 0
  const readings = new Readings(
    {
      'the disk': () =>
        new Promise(() => {
          starts++
        }),
      'the pumps': () => [LEAK]
    },
    LOG
  )
  await readings.refresh()
  await readings.refresh()
  t.equal(starts, 1)
  t.strictSame(findingsOf('b', readings.latest()), [LEAK])
  t.strictSame(linesOf(findingsOf('b', readings.latest(performance.now() + 60_000))), [
    'critical: it leaks',
    `${UNKNOWN} the check of the disk has not finished after a minute`
  ])
})
