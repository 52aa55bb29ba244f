/** Key files, as people and tools write them. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { parseKey, readKey } from '../src/config-check.ts'

const BIND = 'key "hive" {\n\talgorithm hmac-sha256;\n\tsecret "c2Vj//JldA==";\n};\n'
const KNOT = `# hmac-sha256:hive:c2Vj//JldA==
key:
  - id: hive
    algorithm: hmac-sha256
    secret: c2Vj//JldA==
`
const key = parseKey(BIND)

t.test('the key files of all name servers are read', async t => {
  t.match(key, { name: '\x04hive\0', hash: 'sha256', secret: Buffer.from('c2Vj//JldA==', 'base64') })
  for (const text of [
    KNOT,
    'key:\n  name: "hive"\n  algorithm: hmac-sha256\n  secret: "c2Vj//JldA=="\n',
    'key Hive. { algorithm HMAC-SHA256.; secret c2Vj//JldA==; };',
    BIND.replace('\tsecret', '\t// secret "b2xk";\n# secret "b2xk";\n/* secret\n"b2xk"; */ secret')
  ])
    t.same(parseKey(text), key, text)
})

t.test('a key file may be saved by any editor', async t => {
  const path = join(t.testdir(), 'hive.key')
  const windows = BIND.replaceAll('\n', ' \r\n')
  for (const bytes of [
    windows,
    `\ufeff${windows}`,
    Buffer.from(`\ufeff${windows}`, 'utf16le'),
    Buffer.from(`\ufeff${windows}`, 'utf16le').swap16()
  ]) {
    writeFileSync(path, bytes)
    t.same(await readKey(path), key)
  }
  writeFileSync(path, Buffer.from('key "h\xfc" {', 'latin1'))
  await t.rejects(readKey(path), {
    message: `${path}: the text is not UTF-8; save it as UTF-8`
  })
  await t.rejects(readKey(`${path}.old`), { message: `cannot read the key file ${path}.old: it does not exist` })
})

t.test('a key file that is unclear or invalid is refused with the reason', async t => {
  for (const [text, message] of [
    ['', 'expected one key in the format of tsig-keygen, found no name'],
    [BIND + BIND, 'expected one key in the format of tsig-keygen, found 2 name'],
    [BIND.replace('sha256', 'md5'), 'the algorithm is "hmac-md5", expected hmac-sha256, hmac-sha384, hmac-sha512'],
    [BIND.replace('c2V', 'c2V!'), 'the secret is not in Base64'],
    [BIND.replace('hive', 'a..b'), '"a..b" is not a valid key name']
  ] as const)
    t.throws(() => parseKey(text), { message }, text)
})

t.test('any text parses to a key or fails with an error', async () => {
  const word = fc.constantFrom(
    'key',
    'key:',
    'id:',
    'secret',
    'algorithm',
    'hmac-sha256',
    '"',
    '{',
    ';',
    '//',
    '/*',
    '\n'
  )
  await fc.assert(
    fc.property(fc.array(fc.oneof(word, fc.string())), words => {
      try {
        parseKey(words.join(' '))
      } catch (error) {
        t.equal((error as Error).constructor, Error)
      }
    }),
    { seed: 1, numRuns: Number(process.env['RUNS'] ?? 2_000) }
  )
})
