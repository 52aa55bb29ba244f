/** The Raft trace has complete lines in order, is limited in size, and never stops the agent. */
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { index, nodeId, prng, term, ticks } from '@hivemind/base'
import { initialRow, start } from '@hivemind/raft'
import t from 'tap'
import { TraceFile } from '../../src/runtime/trace-file.ts'
import { newDirectory } from '../fixtures/disk.ts'

const ROW = initialRow(
  start({
    self: nodeId('a'),
    seed: prng(1),
    hard: { term: term(0), votedFor: null },
    snapshot: null,
    entries: [],
    commit: index(0),
    repair: null,
    times: { heartbeatTicks: ticks(2), electionTicksMin: ticks(10), quorumTimeoutTicks: ticks(20) }
  })
)

const numbersIn = (path: string): readonly number[] =>
  readFileSync(path, 'utf8')
    .trimEnd()
    .split('\n')
    .map(line => (JSON.parse(line) as { number: number }).number)
const neverFails = (error: unknown): never => {
  throw error
}

t.test('lines are written in order, and appended to an existing file', async t => {
  const path = join(newDirectory(t), 'trace.ndjson')
  const trace = new TraceFile({ path, onFailure: neverFails })
  trace.write([ROW, ROW])
  trace.write([ROW])
  await new Promise(resolve => setImmediate(resolve))
  t.same(numbersIn(path), [1, 2, 3])
  t.match(JSON.parse(readFileSync(path, 'utf8').split('\n')[0] ?? ''), {
    event: 'InitState',
    node: 'a',
    term: 0,
    log: 0
  })
  trace.close()
  const next = new TraceFile({ path, onFailure: neverFails })
  next.write([ROW])
  next.close()
  t.same(numbersIn(path), [1, 2, 3, 1], 'a new life counts from one')
})

t.test('a full file is rotated, and one old file is kept', async t => {
  const path = join(newDirectory(t), 'trace.ndjson')
  const trace = new TraceFile({ path, bytesMax: 1_000, onFailure: neverFails })
  for (let turn = 0; turn < 30; turn++) {
    trace.write([ROW])
    trace.flush()
  }
  trace.close()
  const old = numbersIn(`${path}.1`)
  const now = numbersIn(path)
  t.equal(old.at(-1), (now[0] ?? 0) - 1, 'no line is lost between the two')
  t.equal(now.at(-1), 30)
  t.notOk(existsSync(`${path}.2`))
  t.ok(readFileSync(`${path}.1`).length < 2_000, 'a file is bounded')
})

t.test('a trace that cannot be written stops and reports it once', async t => {
  const directory = newDirectory(t)
  const path = join(directory, 'trace.ndjson')
  const errors: unknown[] = []
  const trace = new TraceFile({ path, bytesMax: 1, onFailure: error => errors.push(error) })
  trace.write([ROW])
  trace.flush()
  rmSync(directory, { recursive: true })
  trace.write([ROW])
  trace.flush()
  trace.write([ROW])
  trace.flush()
  trace.close()
  t.equal(errors.length, 1)
  t.match(errors, [{ code: 'ENOENT' }])
})

t.test('a file that cannot be opened is an error', async t => {
  const path = join(newDirectory(t), 'no', 'trace.ndjson')
  t.throws(() => new TraceFile({ path, onFailure: neverFails }), { code: 'HIVE_AGENT_TRACE' })
})

t.test('a trace does not begin on a disk with too little free space', async t => {
  const path = join(newDirectory(t), 'trace.ndjson')
  t.throws(() => new TraceFile({ path, freeBytesMin: 2 ** 52, onFailure: neverFails }), {
    code: 'HIVE_AGENT_TRACE',
    message: /the disk has .* free; a trace needs/
  })
})

t.test('a line that a killed agent left incomplete is dropped, and any other text stays', async t => {
  const whole = '{"time":1}\n'
  const cases = { torn: `${whole}{"time":2,"vot`, short: `${whole}{"ti`, whole, other: 'my notes' }
  const directory = t.testdir(cases)
  const kept = Object.keys(cases).map(name => {
    new TraceFile({ path: join(directory, name), onFailure: t.threw }).close()
    return readFileSync(join(directory, name), 'utf8')
  })
  t.same(kept, [whole, whole, whole, 'my notes'])
})
