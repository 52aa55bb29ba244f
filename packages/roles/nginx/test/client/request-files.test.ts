/** Recordings and access logs are read as servers, Windows and logrotate leave them. */
import { Readable } from 'node:stream'
import { gzipSync, zstdCompressSync } from 'node:zlib'
import { type RecordedRequest, recordedRequest } from '@hivemind/contracts'
import t from 'tap'
import { parseEntry } from '../../src/client/access-log.ts'
import { RequestFiles } from '../../src/client/request-files.ts'
import { overlay } from '../../src/client/timeline.ts'

const START = Date.parse('2027-01-05T08:00:00Z')
const { signal: stop } = new AbortController()
const timeText = (second: number): string =>
  `05/Jan/2027:${new Date(START + second * 1_000).toISOString().slice(11, 19)} +0000`
const line = (second: number, path: string, rest = ''): string =>
  `192.0.2.1 - - [${timeText(second)}] "GET ${path} HTTP/1.1" 200 5${rest}`
const own = (route: string, seconds = '0.002'): string => ` "-" "curl" 0a1b ${route} "10.0.0.5:80" ${seconds}`

/** @param size - of the chunks in which the file is read */
function filesOf(content: Buffer | string, size = 65_536, headers: readonly string[] = []): RequestFiles {
  const bytes = Buffer.from(content)
  const pieces = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
    bytes.subarray(at * size, (at + 1) * size)
  )
  return new RequestFiles(['shop', 'shop.test'], headers, { stdin: Readable.from(pieces), stop })
}
const listOf = async (requests: AsyncIterable<RecordedRequest>): Promise<readonly RecordedRequest[]> =>
  await Readable.from(requests).toArray()
const timeline = async (requests: AsyncIterable<RecordedRequest>, start = START): Promise<string> =>
  (await listOf(requests)).map(({ at, path }) => `${at - start} ${path}`).join(', ')

t.test('a line of each known format is parsed into its request', async t => {
  const rows: ReadonlyArray<readonly [string, object]> = [
    [
      '::1 - ann [05/Jan/2027:09:00:00 +0100] "HEAD /a?b=c HTTP/1.0" 304 -',
      { method: 'HEAD', path: '/a?b=c', status: 304 }
    ],
    [
      line(0, '/', String.raw` "http://a.test/" "b \x22c\x22"`),
      { headers: { referer: 'http://a.test/', 'user-agent': 'b "c"' } }
    ],
    [line(0, '/', String.raw` "-" "b \"c\" \\" "198.51.100.7"`), { headers: { 'user-agent': 'b "c" \\' } }],
    [line(0, String.raw`/caf\xC3\xA9`), { path: '/caf\xc3\xa9' }],
    [line(0, 'http://elsewhere.test:81/a'), { path: '/a' }],
    [`Shop.test:443 ${line(0, '/')}`, { host: 'shop.test' }],
    [`Jan  5 08:00:00 a nginx[12]: ${line(0, '/a')}`, { path: '/a' }],
    ['192.0.2.1 - - [2027-01-05T03:00:00-05:00] "GET /a" 200 5', { path: '/a' }],
    [line(3, '/slow', own('shop', '3.004')), { path: '/slow' }],
    [line(60, '/socket', own('shop', '7200.000')), { path: '/socket' }],
    [JSON.stringify({ at: START, method: 'PUT', path: '/a', body: 'YQ==', later: 1 }), { body: 'YQ==' }]
  ]
  for (const [text, request] of rows) t.has(parseEntry(text), { request: { at: START, ...request } }, text)
})

t.test('a line that cannot be parsed is refused with the reason', async t => {
  const rows: ReadonlyArray<readonly [string, RegExp]> = [
    [String.raw`192.0.2.1 - - [${timeText(0)}] "\x16\x03\x01" 400 0`, /did not request/],
    [line(0, '/').replace('Jan', 'Jnu'), /expected a time/],
    [line(0, '/').slice(0, 50), /expected ADDRESS/],
    [line(0, String.raw`/a\r\nHost:b`), /^path: expected a path/],
    [line(0, '/', String.raw` "-" "a\x0D\x0Ab: c"`), /^headers.user-agent/],
    ['{"at":1,"method":"GET"', /not a complete JSON/],
    ['{"at":1,"method":"GET","path":"a"}', /^path: /]
  ]
  for (const [text, reason] of rows) t.match(parseEntry(text), reason, text)
})

t.test('a damaged line is refused, or gives a valid request', async t => {
  let seed = 1
  const random = (end: number): number => {
    seed = (seed * 48_271) % 2_147_483_647
    return seed % end
  }
  const samples = [
    line(0, '/a?b', own('shop')),
    JSON.stringify({ at: 1, method: 'GET', path: '/', headers: { a: 'b' } })
  ]
  const results = Array.from({ length: 3_000 }, (_, round) => {
    const characters = [...(samples[round % 2] ?? '')]
    for (let left = 1 + random(3); left > 0; left--)
      characters.splice(random(characters.length), random(3), String.fromCharCode(random(256)))
    return parseEntry(characters.join(''))
  }).filter(entry => typeof entry !== 'string')
  t.ok(results.length > 100)
  t.same(
    results.filter(({ request }) => !recordedRequest.safeParse(request).success),
    []
  )
})

t.test('line ends, encodings and gzip make no difference, however the bytes come', async t => {
  const text = [line(0, '/a'), line(1, '/b'), '', 'broken', line(2, '/c')].join('\n')
  const windows = `\ufeff${text.replaceAll('\n', '\r\n')}\r\n`
  const forms = {
    text,
    windows,
    mac: text.replaceAll('\n', '\r'),
    utf16: Buffer.from(windows, 'utf16le'),
    gzip: gzipSync(windows),
    joined: Buffer.concat([gzipSync(text.slice(0, 30)), gzipSync(text.slice(30))]),
    emptied: `\0\0\0\0\0${text}`
  }
  for (const [name, content] of Object.entries(forms))
    for (const size of [1, 65_536]) {
      const files = filesOf(content, size)
      t.equal(await timeline(files.read('-')), '0 /a, 1000 /b, 2000 /c', name)
      t.match(files.notes, [/^stdin, line 4: expected/])
    }
})

t.test('a line in UTF-16 without a byte order mark names its cause', async t => {
  for (const text of [line(0, '/a'), '{"at":0}'])
    t.match(parseEntry(Buffer.from(text, 'utf16le').toString('latin1')), /save it as UTF-8/)
})

t.test('requests are sorted, and spread over their second; one that is far too late is left out', async t => {
  const files = filesOf([line(1, '/c'), line(0, '/a'), line(0, '/b'), line(70, '/d'), line(0, '/late')].join('\n'))
  t.equal(await timeline(files.read('-')), '0 /a, 500 /b, 1000 /c, 70000 /d')
  t.same(files.skipped, { 'out of order': 1 })
})

t.test('requests come before the end of a long file is read', async t => {
  function* endless(): Generator<string> {
    for (let second = 0; ; second++) yield `${line(second, '/')}\n`
  }
  const requests = new RequestFiles([], [], { stdin: Readable.from(endless()), stop }).read('-')
  t.has((await requests.next()).value, { at: START })
  await requests.return(undefined)
})

t.test('lines of other routes and hosts are left out', async t => {
  const lines = [line(0, '/a', own('shop')), line(1, '/b', own('blog')), `blog.test:80 ${line(2, '/c')}`]
  const files = filesOf(lines.join('\n'))
  t.equal(await timeline(files.read('-')), '0 /a')
  t.same(files.skipped, { 'other site': 2 })
  await t.rejects(
    timeline(filesOf(lines.slice(1).join('\n')).read('-')),
    /only requests for other sites: blog, blog.test/
  )
})

t.test('a file without requests is refused, and one that breaks off is used', async t => {
  await t.rejects(timeline(filesOf('').read('-')), /stdin has no request$/)
  await t.rejects(timeline(filesOf('x'.repeat(2_000_000)).read('-')), /has no request; line 1: expected/)
  await t.rejects(timeline(filesOf(zstdCompressSync('a')).read('-')), /compressed with zstd/)
  await t.rejects(timeline(filesOf('').read(`${t.testdir()}/none`)), /cannot read .*ENOENT/)
  const packed = gzipSync(Array.from({ length: 3_000 }, (_, second) => line(second, '/')).join('\n'))
  const files = filesOf(packed.subarray(0, -200), 1_000)
  t.ok((await listOf(files.read('-'))).length > 1_000)
  t.match(files.notes.at(-1), /breaks off after line \d+/)
})

t.test('--header sets and removes headers', async t => {
  const files = filesOf(line(0, '/', ' "http://a.test/" "curl"'), 99, ['Authorization: Bearer a:b', 'Referer:'])
  t.same((await listOf(files.read('-')))[0]?.headers, { 'user-agent': 'curl', authorization: 'Bearer a:b' })
  t.throws(() => filesOf('', 1, ['secret']), /^--header: expected "NAME: VALUE" on one line$/)
})

t.test('files are laid on top of each other from their first requests, at any speed', async t => {
  const track = (startMs: number, ...lines: readonly string[]) => ({
    startMs,
    requests: filesOf(lines.join('\n')).read('-')
  })
  const tracks = [track(0, line(0, '/a'), line(4, '/b')), track(2_000, line(500, '/job'), line(503, '/end'))]
  t.equal(await timeline(overlay(tracks, 2), 0), '0 /a, 1000 /job, 2000 /b, 2500 /end')
})

t.test('a line of over 64 MiB is refused, since it may never end', async t => {
  await t.rejects(timeline(filesOf(Buffer.alloc(65 * 2 ** 20)).read('-')), /a line is longer than 67108864 bytes/)
})
