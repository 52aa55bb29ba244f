/**
 * Goal: what people type and save is stored as they mean it, or refused with its position; never changed silently.
 * Method: a real agent; commands with arguments, files, stdin and variables in the forms of editors and other tools.
 *
 * Roles: dns, host.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import t from 'tap'
import { startSite } from '../rig/index.ts'

const site = await startSite({ t })

const payloads = async (type: string): Promise<readonly unknown[]> =>
  (await site.a.client.log.read({ type })).items.map(({ payload }) => payload)

t.test('events with values that would change are refused, and nothing is appended', async t => {
  for (const [payload, message] of [
    ['{"id":1234567890123456789}', /id is 1234567890123456789, which/],
    ['{"a":[0,1e400]}', /a\[1\] is 1e400/],
    ['{"a":1,"a":2}', /a is there twice \(line/]
  ] as const) {
    const command = await site.a.try('log append --type lost', payload)
    t.match(command, { code: 2, stderr: message })
    const lines = await site.a.try('log append --type lost -', { input: `1\n${payload}\n` })
    t.match(lines, { code: 2, stderr: /line 2 of stdin .*\n.*\n.*No line was appended/ })
    t.match(await post(`{"events":[{"type":"lost","payload":${payload}}]}`), { status: 400, text: message })
  }
  const latin = await site.a.try('log append --type lost -', {
    input: Buffer.from('1\n"Zoë"\n', 'latin1')
  })
  t.match(latin, { code: 2, stderr: /line 2: the text is not UTF-8/ })
  t.match(await post(Buffer.from('{"events":[{"type":"lost","payload":"Zoë"}]}', 'latin1')), {
    status: 400,
    text: /not UTF-8; save it as UTF-8/
  })
  const { client } = site.a
  for (const payload of [
    { id: 12345678901234567890n },
    [Number.NaN],
    { a: Number.POSITIVE_INFINITY },
    new Map([[1, 2]])
  ]) {
    await t.rejects(client.log.append({ type: 'lost', payload }), { code: 'HIVE_API_BAD_REQUEST' })
    await t.rejects(client.call('log-append', { body: { events: [{ type: 'lost', payload }] } }), {
      code: 'HIVE_API_BAD_REQUEST'
    })
  }
  t.same(await payloads('lost'), [])
})

t.test('numbers that are written again as they were are kept, and programs may send any finite number', async t => {
  const nanoseconds = Number('1734989734123456789') // As a program has it.
  const { client } = site.a
  for (const payload of ['1734989734000000000', '1734989734123456800', '9007199254740993000']) {
    t.match(await site.a.try('log append --type number', payload), { code: 0 }, payload)
    t.match(await site.a.try('log append --type number -', { input: `${payload}\n` }), { code: 0 }, payload)
    t.match(await post(`{"events":[{"type":"number","payload":${payload}}]}`), { status: 200 }, payload)
  }
  await client.log.append({ type: 'number', payload: nanoseconds })
  await client.call('log-append', { body: { events: [{ type: 'number', payload: nanoseconds }] } })
  await client.call('resource-create', { body: { kind: 'clock', name: 'one', definition: { nanoseconds } } })
  const kept = [1734989734000000000, 1734989734123456800, 9007199254740993000].flatMap(number => Array(3).fill(number))
  t.same(await payloads('number'), [...kept, nanoseconds, nanoseconds])
  t.match((await client.call('resource-show', { params: { name: 'one' } })).item.definition, { nanoseconds })
})

t.test('events are read in the encodings of editors and shells, and --dry-run appends none', async t => {
  const text = '{"name":"Zoë"}\r\n\r\n1e20\r\n'
  const wide = Buffer.from(`\ufeff${text}`, 'utf16le')
  for (const input of [text, `\ufeff${text}`, wide, Buffer.from(wide).swap16(), text.replaceAll('\r\n', '\r')]) {
    t.match(await site.a.try('log append --type dry - --dry-run', { input }), {
      code: 0,
      stdout: /^2 valid events/
    })
    t.equal((await site.a.try('log append --type kept -', { input })).code, 0)
  }
  t.same(await payloads('kept'), Array.from({ length: 5 }, () => [{ name: 'Zoë' }, 1e20]).flat())
  t.same(await payloads('dry'), [])
})

t.test('an agent starts with settings that an editor on Windows has saved', async t => {
  const path = join(site.a.dataDir, 'agent.json')
  await site.a.kill()
  writeFileSync(path, `\ufeff${readFileSync(path, 'utf8').replaceAll('\n', '\r\n')}`)
  await site.a.start()
  t.equal((await site.a.client.status()).name, 'a')
})

t.test('durations, formats and tags are read as people write them, or the error names the cause', async t => {
  for (const ttl of ['5 min', '30sec', '1h 30m', '1 day', '1w', '300'])
    t.equal((await site.a.try('join-token create --ttl', ttl)).code, 0, ttl)
  t.match(await site.a.try('join-token create --ttl 5M'), {
    code: 2,
    stderr: /minutes \(5m\) or months \(150d\)/
  })
  const json = await site.a.try('node list', { env: { HIVEMIND_OUTPUT: 'JSON' } })
  t.match(JSON.parse(json.stdout), { kind: 'MemberList' })
  t.match(await site.a.try('node list', { env: { HIVEMIND_OUTPUT: 'yaml' } }), {
    code: 2,
    stderr: /HIVEMIND_OUTPUT must be/
  })
  t.match(await site.a.try('node tag a Zone=ams'), {
    code: 2,
    stderr: /tag name "Zone" is invalid; .* use zone/
  })
})

t.test('times of settings are stored as every release reads them', async t => {
  for (const [key, given, stored] of [
    ['tasks.keep', '3 days', '3d'],
    ['tasks.keep', '1h 30m', '90m'],
    ['tasks.keep', '72h', '72h'],
    ['members.failed', 'remove-after=1 week', 'remove-after=7d'],
    ['members.failed', 'Keep', 'keep']
  ] as const)
    t.match(await site.a.try('config set', key, given), { code: 0, stdout: `set ${key} to ${stored}` })
  t.match(await site.a.try('config set tasks.keep 5M'), {
    code: 2,
    stderr: /tasks\.keep must be .* minutes \(5m\) or months/
  })
  t.match(await site.a.try('config set tasks.keep 300'), {
    code: 2,
    stderr: /seconds \(300s\) or milliseconds/
  })
})

t.test('--dry-run checks schemas, resources and roles as the leader would, and writes nothing', async t => {
  const file = site.path('vm.json')
  writeFileSync(file, '{"type":"object","required":["ip"],"properties":{"ip":{"type":"string","key":"ip"}}}')
  const { client } = site.a
  const dry = (...words: readonly string[]) => site.a.try([...words, '--dry-run'])
  t.match(await dry('kind', 'define', 'vm', `@${file}`), { code: 0, stdout: /^valid \(dry run: nothing was changed\)/ })
  t.same((await client.call('kind-list')).items, [])
  t.equal((await site.a.try('kind define vm', `@${file}`)).code, 0)
  t.equal((await site.a.try('resource create vm one -d {"ip":"10.0.0.5"}')).code, 0)
  const { commitIndex } = await client.status()
  t.match(await dry('resource', 'create', 'vm', 'two', '-d', '{"ip":"10.0.0.6"}'), { code: 0 })
  t.match(await dry('resource', 'create', 'vm', 'two', '-d', '{"ip":"10.0.0.5"}'), { code: 6, stderr: /held by/ })
  t.match(await dry('resource', 'create', 'vm', 'two', '-d', '{}'), { code: 2, stderr: /ip/ })
  t.match(await dry('resource', 'change', 'vm/one', '-d', '{"ip":"10.0.0.7"}'), { code: 0 })
  t.match(await dry('role', 'enable', 'host'), { code: 0 })
  t.match(await dry('role', 'enable', 'dns', '--config', '{"zone":7}'), { code: 2, stderr: /zone/ })
  t.equal((await client.status()).commitIndex, commitIndex)
})

t.test('kind define and resource change say what they replace', async t => {
  const define = [
    'kind',
    'define',
    'page',
    '{"type":"object","properties":{"a":{"type":"integer","default":1},' +
      '"b":{"type":"integer","default":1},"c":{"type":"integer"}}}'
  ]
  t.notMatch((await site.a.try(define)).stderr, /replaced/)
  t.match(await site.a.try(define), { code: 0, stderr: /it replaced the whole schema of revision 1/ })
  await site.a.try('resource create page home -d {"b":2,"c":2} --tags x=1 --keys path-home')
  t.match(await site.a.try('resource change page/home -d {"c":3} --tags y=1 --keys path-start'), {
    code: 0,
    stderr: '(it dropped the field b, the tag x, the key path-home)'
  })
  t.notMatch((await site.a.try('resource change page/home --name start')).stderr, /dropped/)
})

function post(body: string | Uint8Array): Promise<{ readonly status: number | undefined; readonly text: string }> {
  const socketPath = join(site.a.dataDir, 'agent.sock')
  const headers = { 'content-type': 'application/json' }
  return new Promise((resolve, reject) => {
    const sent = request({ socketPath, method: 'POST', path: '/v1/log', headers }, async reply => {
      let text = ''
      for await (const chunk of reply) text += String(chunk)
      resolve({ status: reply.statusCode, text })
    })
    sent.on('error', reject)
    sent.end(body)
  })
}
