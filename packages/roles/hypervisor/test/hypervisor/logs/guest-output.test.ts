/** Lines of guests from their files, however the bytes arrive. */
import { execFileSync } from 'node:child_process'
import { appendFileSync, renameSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import t from 'tap'
import { beginConsoleLog, consoleFiles } from '../../../src/hypervisor/drivers/qemu/console.ts'
import { decodeOutput, LINE_BYTES_MAX, LineJoiner, readOutput } from '../../../src/hypervisor/logs/output-files.ts'
import { randomFrom } from '../../model/random.ts'

t.test('lines are the same wherever conmon and the reader cut them', async t => {
  const wrong = Array.from({ length: 200 }, (_, seed) => seed).filter(seed => {
    const random = randomFrom(seed)
    const below = (limit: number): number => Math.floor(random() * limit)
    const cut = (text: string): string[] => {
      const at = below(text.length + 1)
      return random() < 0.3 ? [text] : [text.slice(0, at), ...cut(text.slice(at))]
    }
    const lines = Array.from({ length: below(20) }, () =>
      Array.from({ length: below(30) }, () => 'F P\r\0\xff'[below(6)]).join('')
    )
    const file = lines.flatMap(line =>
      cut(line).map((part, at, { length }) => `T stdout ${at < length - 1 ? 'P' : 'F'} ${part}\n`)
    )
    const forms = [
      [decodeOutput, file],
      [undefined, lines.map(line => `${line}\n`)]
    ] as const
    return forms.some(([decode, records]) => {
      const joiner = new LineJoiner(decode)
      const read = cut(records.join(''))
        .flatMap(bytes => joiner.push(bytes))
        .map(({ text }) => text)
      return JSON.stringify(read) !== JSON.stringify(lines)
    })
  })
  t.same(wrong, [])
})

t.test('a line without an end does not fill the memory', async t => {
  const joiner = new LineJoiner(undefined)
  t.same(
    joiner.push('x'.repeat(2 * LINE_BYTES_MAX + 1)).map(({ text }) => text.length),
    [LINE_BYTES_MAX, LINE_BYTES_MAX]
  )
  t.same(joiner.end(), [{ text: 'x' }])
})

t.test('a line of 20 kB stays whole, and a longer one is cut between characters and marked', async t => {
  const long = 'x'.repeat(20_000)
  const start = 'x'.repeat(LINE_BYTES_MAX - 1)
  const paths = [`${t.testdir({ 'console.log': `${long}\n${start}€ end\n` })}/console.log`]
  t.strictSame(await Readable.from(readOutput({ paths }, {})).toArray(), [
    { text: long },
    { text: start, partial: true },
    { text: '€ end' }
  ])
})

t.test('sequences for a terminal are left out, also those without an end', async t => {
  const link = '\u001b]8;;http://a\u001b\\link\u001b]8;;\u001b\\'
  const directory = t.testdir({
    'console.log': `\u001b]0;title\u0007\u001b(B\u001b[?25l\u001bM${link}\nend${'\u001b]'.repeat(8_000)}\n`
  })
  t.same(await Readable.from(readOutput(consoleFiles({ directory }), {})).toArray(), [
    { text: 'link' },
    { text: 'end' }
  ])
})

t.test('the last of a million lines are found without keeping them all', async t => {
  const directory = t.testdir({ 'console.log': `${'\n'.repeat(1_000_000)}last` })
  const source = import.meta.resolve('../../../src/hypervisor/logs/output-files.ts')
  const script = `const { readOutput } = await import('${source}')
    for await (const { text } of readOutput({ paths: ['console.log'] }, { tail: 2 })) console.log(text)`
  const words = ['--max-old-space-size=24', '--input-type=module', '--eval', script]
  t.equal(execFileSync(process.execPath, words, { cwd: directory, encoding: 'utf8' }), '\nlast\n')
})

t.test('a new run of a machine begins a new line', async t => {
  const directory = t.testdir({ 'console.log': 'login: ' })
  beginConsoleLog({ directory })
  appendFileSync(join(directory, 'console.log'), 'booting\n')
  const lines = await Readable.from(readOutput(consoleFiles({ directory }), {})).toArray()
  t.same(lines, [{ text: 'login: ' }, { text: 'booting' }])
})

t.test('a reader follows a machine through a restart, and when its file is emptied', async t => {
  const directory = t.testdir({
    'console.log.old': 'first\r\n',
    'console.log': '\u001b[32mgrün\u001b[0m\r\n1%\r2%\r\n'
  })
  const files = consoleFiles({ directory })
  const path = join(directory, 'console.log')
  t.same(await Readable.from(readOutput(files, {})).toArray(), [{ text: 'first' }, { text: 'grün' }, { text: '2%' }])
  t.same(await Readable.from(readOutput(files, { tail: 0 })).toArray(), [])
  const lines = readOutput(files, { tail: 1, follow: new AbortController().signal })
  const next = async (): Promise<unknown> => (await lines.next()).value?.text
  t.equal(await next(), '2%')
  appendFileSync(path, 'off\n')
  renameSync(path, `${path}.old`)
  appendFileSync(path, 'on again\n')
  t.same([await next(), await next()], ['off', 'on again'])
  truncateSync(path)
  appendFileSync(path, 'new\n')
  t.equal(await next(), 'new')
  await lines.return()
})
