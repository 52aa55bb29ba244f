/** Locations of repositories, and files of keys as people save them. */
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { parseKeys, readRepository } from '../../src/client/repository.ts'

t.test('a key is read alike with any quotes, spaces, comments and line ends', async () => {
  const pick = fc.constantFrom<string[]>
  await fc.assert(
    fc.property(
      fc.stringMatching(/^[\w/+=$#]{1,40}$/),
      pick('', 'export ', '  '),
      pick('=', ' = '),
      pick('', '"', "'"),
      pick('', ' # note'),
      pick('\n', '\r\n'),
      (key, prefix, sign, quote, comment, end) =>
        parseKeys(
          `# keys${end}OTHER=1${end}${prefix}AWS_SECRET_ACCESS_KEY${sign}${quote}${key}${quote}${comment}${end}`
        )['AWS_SECRET_ACCESS_KEY'] === key
    ),
    { seed: 1, numRuns: 500 }
  )
})

t.test('a credentials file of AWS is read, also as Windows saves it', async t => {
  const text = '\uFEFF[default]\r\naws_access_key_id = a\r\naws_secret_access_key = b\r\nregion = c'
  const directory = t.testdir({ utf8: text, utf16: Buffer.from(text, 'utf16le') })
  for (const file of ['utf8', 'utf16']) {
    t.same(readRepository('s3:https://s3.test/b/', join(directory, file)), {
      location: 's3:https://s3.test/b',
      keys: { AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b', AWS_DEFAULT_REGION: 'c' }
    })
  }
})

t.test('a bad file is refused without quoting it', async t => {
  t.throws(() => parseKeys('\nid,secret'), { message: /^line 2 of the keys file is not NAME=VALUE$/ })
  t.throws(() => parseKeys('[a]\naws_access_key_id=1\n[b]\naws_access_key_id=2'), /two values/)
})

t.test('S3 needs keys and a bucket, and a location has no password', async t => {
  t.throws(() => readRepository('s3:https://s3.test/b', undefined), /needs AWS_ACCESS_KEY_ID and AWS_SECRET/)
  for (const location of [
    '',
    '/',
    'backups',
    's3:https://s3.test',
    's3:https://a:b@s3.test/b',
    'sftp:-o:/b',
    'rclone:b'
  ])
    t.throws(() => readRepository(location, undefined), /the repository is invalid/, location)
  for (const location of ['/mnt/our backups', 'sftp:backup@vault.test:/srv'])
    t.same(readRepository(location, undefined), { location, keys: {} })
})
