/** Goal: a transfer tries its sources in turn, and only a complete and intact file gets its final name. */
import { hash } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { type Fetcher, fetchFromAny, limitBytes, PartialFile } from '../src/transfer.ts'

const fetcher = (asked: string[]): Fetcher<string> => ({
  async fetchFrom(source) {
    asked.push(source)
    if (source !== 'good') throw new Error('down')
  },
  describeFailure: (source, { message }) => `${source} is ${message}`,
  giveUp: failures => new Error(failures.join('; '))
})

t.test('no source is asked after the first one that delivers', async t => {
  const asked: string[] = []
  await fetchFromAny(['a', 'good', 'b'], fetcher(asked))
  t.same(asked, ['a', 'good'])
})

t.test('the error names the failure of each source', async t => {
  await t.rejects(fetchFromAny(['a', 'b'], fetcher([])), { message: 'a is down; b is down' })
})

t.test('a fetcher can end the search after a failure', async t => {
  await t.rejects(
    fetchFromAny(['a', 'good'], {
      ...fetcher([]),
      describeFailure: (_, error) => {
        throw error
      }
    })
  )
})

t.test('an intact file gets its final name when it is committed', async t => {
  const directory = t.testdir({ 'a.part': 'content' })
  const partial = new PartialFile(join(directory, 'a'))
  t.equal(partial.receivedBytes, 7)
  t.has(await partial.verify(hash('sha256', 'content')), { isIntact: true })
  await partial.commit({ durable: true })
  t.same(readdirSync(directory), ['a'])
})

t.test('a file with another hash is deleted, so that the next attempt begins afresh', async t => {
  const partial = new PartialFile(join(t.testdir({ 'a.part': 'damaged' }), 'a'))
  t.same(await partial.verify(hash('sha256', 'content')), { isIntact: false, sha256: hash('sha256', 'damaged') })
  t.equal(partial.receivedBytes, 0)
})

t.test('a stream may reach its limit, and fails beyond it', async t => {
  const read = async (bytesMax: number): Promise<string> =>
    await text(limitBytes(Readable.from([Buffer.from('ab'), Buffer.from('cd')]), bytesMax, () => new Error('too long')))
  t.equal(await read(4), 'abcd')
  await t.rejects(read(3), { message: 'too long' })
})
