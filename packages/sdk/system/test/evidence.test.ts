/** Quoting the errors of programs. */
import t from 'tap'
import { lastLines, quoteError, quoteOutput, run } from '../src/index.ts'

t.test('a quote is one line in which nothing controls a terminal', async t => {
  t.equal(quoteError(' cannot open\r\n\t"a\u001b[2J\u202eb"\n'), 'cannot open "a\\u001b[2J\\u202eb"')
})

t.test('a long quote keeps its beginning, and ends after a whole word', async t => {
  t.equal(quoteError('Host key verification failed', 28), 'Host key verification failed')
  t.equal(quoteError('Host key verification failed', 27), 'Host key verification...')
  t.equal(quoteError('Host key verification failed', 23), 'Host key...')
  t.equal(quoteError('x'.repeat(1_000_000), 10), 'xxxxxxx...')
  t.equal(quoteError('😀😀😀😀', 6), '😀\ufffd...')
})

t.test('a quote hides credentials', async t => {
  for (const [text, quoted] of [
    ['Get "https://ann:p@ss/w@host/x": refused', 'Get "https://***@host/x": refused'],
    ['host=db password=hunter2 failed', 'host=db password=*** failed'],
    ['AWS_SECRET_ACCESS_KEY="a b" is wrong', 'AWS_SECRET_ACCESS_KEY=*** is wrong'],
    ['PrivateKey = abc+/= is wrong', 'PrivateKey = *** is wrong'],
    ['GET /b?X-Amz-Signature=12ab&part=2', 'GET /b?X-Amz-Signature=***&part=2'],
    ['{"token": "a\\"b", "n": 1}', '{"token": ***, "n": 1}'],
    ['sent Authorization: Basic YW5uOnB3Cg==', 'sent Authorization: Basic ***'],
    ['invalid key: too short', 'invalid key: too short']
  ] as const)
    t.equal(quoteError(text), quoted)
})

t.test('a password stays hidden where the limit of reading cuts its URL', async t => {
  t.equal(quoteError(`${' '.repeat(300)}at https://ann:${'secret'.repeat(9)}@host`, 40), 'at ...')
  t.equal(quoteError(`https://ann:${'secret'.repeat(99)}@host`, 40), 'https://...')
})

t.test('an output that does not fit is quoted from its deciding line', async t => {
  const filler = 'reading the next of many files'
  for (const [lines, quoted] of [
    [['a', '', ' b'], 'a; b'],
    [['cannot guess', filler, 'x: No space left on device', 'Exiting with failure'], 'x: No space left on device;...'],
    [['warning: cannot guess', filler, 'Failed to lock', 'In use?'], 'Failed to lock; In use?'],
    [[filler, filler, 'the end'], 'the end'],
    [[`cannot open ${'a/'.repeat(40)} at all: timeout`], 'cannot open ... at all: timeout'],
    [[`cannot open ${'a/'.repeat(40)}`], 'cannot open...']
  ] as const)
    t.equal(quoteOutput(lines.join('\n'), 36), quoted)
})

t.test('the kept end of an output begins with a whole line', async t => {
  const kept = lastLines('one line of many\n'.repeat(10_000))
  t.match(kept, /^(one line of many\n){900,1000}$/)
})

t.test('a program that complains at length is quoted from its first error', async t => {
  const missing = Array.from({ length: 40 }, (_, at) => `${t.testdirName}/missing-${at}`)
  await t.rejects(run('tar', ['-cf', '/dev/null', ...missing], { env: { PATH: process.env['PATH'] } }), {
    message: /^tar exited with 2: tar: \S+missing-0: Cannot stat: No such file/
  })
})
