/** The order of test files, their shards, and the gate. */
import { join } from 'node:path'
import t from 'tap'
import { readDurations } from '../../testing/durations.ts'
import { findTests } from '../../testing/files.ts'
import { chooseGate, GATE_SECONDS, longestFirst, runSeconds, shardOf } from '../../testing/schedule.ts'
import { isAlwaysInGate, isLong } from '../../testing/suites.ts'

const files = findTests(join(import.meta.dirname, '../../..'), []).filter(isLong)
const durations = readDurations()

t.test('the longest files start first, and a new scenario counts as a minute', async t => {
  t.strictSame(longestFirst(['a', 'test/new', 'b'], { a: 59, b: 61 }), ['b', 'test/new', 'a'])
})

t.test('shards take equally long, and together have every file once', async t => {
  const shards = [1, 2, 3, 4].map(nth => shardOf(`${nth}/4`, files, durations))
  t.strictSame(shards.flat().sort(), files)
  const seconds = shards.map(shard => runSeconds(shard, durations))
  t.ok(Math.max(...seconds) < 1.1 * Math.min(...seconds), seconds.join())
})

t.test('a shard that does not exist is refused', async t => {
  for (const text of ['0/4', '5/4', '2', '1/0', 'a/b', ''])
    t.throws(() => shardOf(text, files, durations), /such as 2\/4/)
})

t.test('the gate takes its fixed files, then those that changes reach, and then others', async t => {
  const durations = { 'test/security/a': 30, 'test/reached': 30, 'test/other': 30 }
  const input = { files: Object.keys(durations), reached: ['test/reached'], day: '2030-01-01', durations }
  t.strictSame(
    [0, 20, 30].map(seconds => chooseGate(input, seconds)),
    [
      { always: ['test/security/a'], changed: ['test/reached'], drawn: [] },
      { always: ['test/security/a'], changed: ['test/reached'], drawn: [] },
      { always: ['test/security/a'], changed: ['test/reached'], drawn: ['test/other'] }
    ]
  )
})

t.test('the fixed files of the gate leave time for a scenario that is new', async t => {
  t.ok(runSeconds([...files.filter(isAlwaysInGate), 'test/new'], durations) <= GATE_SECONDS)
})

t.test('every other file can be in the gate, however long it is', async t => {
  const isTaken = (file: string): boolean =>
    chooseGate({
      files: [...files.filter(isAlwaysInGate), file],
      reached: [],
      day: '2030-01-01',
      durations
    }).drawn.includes(file)
  t.strictSame(
    files.filter(file => !isAlwaysInGate(file) && !isTaken(file)),
    []
  )
})

t.test('a gate has at most one file that does not fit', async t => {
  const durations = { 'test/a': 300, 'test/b': 300 }
  t.equal(chooseGate({ files: Object.keys(durations), reached: [], day: '2030-01-01', durations }, 10).drawn.length, 1)
})

t.test('a day always draws the same files, and the next day draws others', async t => {
  const drawnOn = (day: string) => chooseGate({ files, reached: [], day, durations }).drawn
  t.strictSame(drawnOn('2030-01-01'), drawnOn('2030-01-01'))
  t.strictNotSame(drawnOn('2030-01-01'), drawnOn('2030-01-02'))
})
