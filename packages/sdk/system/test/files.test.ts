/** Replacing files. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { readAtMost, readIfAny, removeFile, replaceFile, replaceFileSync } from '../src/index.ts'

for (const replace of [replaceFile, replaceFileSync]) {
  t.test(`${replace.name} leaves only the new content, for its owner`, async t => {
    const directory = t.testdir({ file: 'old', 'file.new': 'left by a crash' })
    await replace(join(directory, 'file'), 'new')
    t.same(readdirSync(directory), ['file'])
    t.equal(readIfAny(join(directory, 'file')), 'new')
    t.equal(statSync(join(directory, 'file')).mode & 0o777, 0o600)
  })

  t.test(`${replace.name} gives the file its mode, whatever the umask is`, async t => {
    const file = join(t.testdir(), 'file')
    const before = process.umask(0o077)
    await Promise.resolve(replace(file, 'new', { mode: 0o640 })).finally(() => process.umask(before))
    t.equal(statSync(file).mode & 0o777, 0o640)
  })

  t.test(`${replace.name} does not write through a link`, async t => {
    const directory = t.testdir({ other: 'kept' })
    symlinkSync('other', join(directory, 'file.new'))
    await replace(join(directory, 'file'), 'new', { durable: false })
    t.equal(readFileSync(join(directory, 'other'), 'utf8'), 'kept')
  })

  t.test(`${replace.name} removes its temporary file when it fails`, async t => {
    const directory = t.testdir({ file: {} })
    await t.rejects(async () => await replace(join(directory, 'file'), 'new'), { code: 'EISDIR' })
    t.same(readdirSync(directory), ['file'])
  })
}

t.test('of several replacements at once the last one stays, also after one has failed', async t => {
  const path = join(t.testdir(), 'file')
  const failing = t.rejects(replaceFile(path, 'lost', { temporary: join(path, 'missing', 'file') }))
  await Promise.all([failing, ...['x'.repeat(1_000_000), 'second', 'last'].map(text => replaceFile(path, text))])
  t.equal(readIfAny(path), 'last')
})

t.test('a removal undoes the replacements that began before it, and no later one', async t => {
  const directory = t.testdir({ file: 'old', plain: 'old' })
  const [path, plain] = [join(directory, 'file'), join(directory, 'plain')]
  const replaced = replaceFile(path, 'new')
  removeFile(path)
  removeFile(plain)
  replaceFileSync(plain, 'later')
  t.equal(readIfAny(path), null)
  await replaced
  // This one fails, and only waits for its turn.
  await t.rejects(replaceFile(path, '', { temporary: join(directory, 'missing', 'file') }))
  t.same([readIfAny(path), readIfAny(plain)], [null, 'later'])
})

t.test('a missing file is null, and an unreadable one an error', async t => {
  const path = join(t.testdir(), 'file')
  t.equal(readIfAny(path), null)
  writeFileSync(`${path}-empty`, '')
  t.equal(readIfAny(`${path}-empty`), '')
  mkdirSync(path)
  t.throws(() => readIfAny(path), { code: 'EISDIR' })
})

t.test('readAtMost returns a file of exactly its limit, and refuses one more byte', async t => {
  const file = join(t.testdir(), 'file')
  for (const size of [0, 1, 65_535, 65_536, 65_537, 262_144, 300_000]) {
    const content = randomBytes(size)
    writeFileSync(file, content)
    t.ok(readAtMost(file, size).equals(content), `${size} bytes`)
    writeFileSync(file, 'x', { flag: 'a' })
    t.throws(() => readAtMost(file, size), { message: `it is too large; expected at most ${size} bytes` })
  }
})
