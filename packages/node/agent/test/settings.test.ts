/** Settings are validated before anything starts, and errors name the field. */
import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { readSettings } from '../src/settings.ts'
import { newDirectory, type Test } from './fixtures/disk.ts'

const GOOD = { name: 'a', listen: ['127.0.0.1:7400'], start: { type: 'init', cluster: 'lab' } }
const JOIN = { type: 'join', peers: ['127.0.0.1:7400'], voter: true, tokenFile: 'join-token' }

function given(t: Test, text: unknown): string {
  const directory = newDirectory(t)
  writeFileSync(join(directory, 'agent.json'), typeof text === 'string' ? text : JSON.stringify(text))
  return directory
}

t.test('missing settings have their defaults', async t => {
  t.match(readSettings(given(t, GOOD)), {
    tickMs: 20,
    retainEntries: 10_000_000,
    logLevel: 'info',
    leaseReads: false,
    logFiles: 3
  })
  t.equal(readSettings(given(t, { ...GOOD, leaseReads: true })).leaseReads, true)
  t.match(readSettings(given(t, { ...GOOD, start: JOIN })).start, JOIN)
  t.match(readSettings(given(t, { ...GOOD, start: { type: 'join', peers: ['h:1'] } })).start, {
    voter: false,
    tokenFile: ''
  })
})

t.test('a file is read as editors save it, and a number may have a unit', async t => {
  const windows = `\ufeff${JSON.stringify({ ...GOOD, tickMs: '25 ms', logFileMiB: '1 GiB' }, null, 2)}`
  for (const encoding of ['utf8', 'utf16le'] as const) {
    const directory = newDirectory(t)
    writeFileSync(join(directory, 'agent.json'), windows.replaceAll('\n', '\r\n'), encoding)
    t.match(readSettings(directory), { name: 'a', tickMs: 25, logFileMiB: 1_024 }, encoding)
  }
})

t.test('a disk error is no invalid setting, so that a supervisor tries again', async t => {
  const directory = newDirectory(t)
  symlinkSync('/proc/self/mem', join(directory, 'agent.json')) // Reading its start fails with EIO.
  t.throws(() => readSettings(directory), { code: 'HIVE_AGENT_DISK', details: { exit: 1 } })
})

const WRONG: ReadonlyArray<readonly [unknown, RegExp]> = [
  ['{', /not valid JSON/],
  ['[]', /does not contain a JSON object/],
  ['null', /does not contain a JSON object/],
  [{ ...GOOD, port: 1 }, /unknown setting "port"/],
  [{ ...GOOD, name: 'A b' }, /name is "A b"/],
  [{ ...GOOD, name: 'a'.repeat(64) }, /name is/],
  [{ ...GOOD, name: undefined }, /name is undefined/],
  [{ ...GOOD, listen: [] }, /listen is \[\]/],
  [{ ...GOOD, listen: 'x' }, /listen is "x"/],
  [{ ...GOOD, listen: Array(9).fill('127.0.0.1:1') }, /listen is/],
  [{ ...GOOD, listen: ['127.0.0.1:0'] }, /listen is 127.0.0.1:0/],
  [{ ...GOOD, tickMs: 4 }, /tickMs is 4, expected a whole number from 5 to 1000/],
  [{ ...GOOD, logFileMiB: 0 }, /logFileMiB is 0/],
  [{ ...GOOD, logFileMiB: '1 G' }, /logFileMiB must be a size with a clear unit: "1 G" may be 1GB .* or 1GiB/],
  ['{"name":"a","name":"b"}', /name is there twice \(line 1 column 13\)/],
  [{ ...GOOD, tickMs: 20.5 }, /tickMs is 20.5/],
  [{ ...GOOD, retainEntries: 1_999 }, /retainEntries is 1999/],
  [{ ...GOOD, leaseReads: 'yes' }, /leaseReads is "yes", expected true or false/],
  [{ ...GOOD, logLevel: 'loud' }, /logLevel is "loud"/],
  [{ ...GOOD, start: undefined }, /start.type is undefined/],
  [{ ...GOOD, start: { type: 'begin' } }, /start.type is "begin"/],
  [{ ...GOOD, start: { type: 'init', cluster: '-' } }, /cluster is "-"/],
  [{ ...GOOD, start: { ...JOIN, peers: [] } }, /peers is \[\]/],
  [{ ...GOOD, start: { ...JOIN, tokenFile: '../x' } }, /tokenFile is "..\/x"/]
]

t.test('an error names the invalid field and its value', async t => {
  for (const [text, message] of WRONG) {
    t.throws(() => readSettings(given(t, text)), { code: 'HIVE_AGENT_SETTINGS', message }, String(message))
  }
})

t.test('a directory without settings is an error', async t => {
  t.throws(() => readSettings(newDirectory(t)), { code: 'HIVE_AGENT_SETTINGS', message: /agent.json does not exist/ })
})
