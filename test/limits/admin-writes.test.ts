/**
 * Goal: whatever others send through the API, an admin can write, and a command that exits with 0 has taken effect.
 * Method: an operator, a deployer and the plain node `d` use the sessions that the log shows, and send requests that
 * exceed a frame or break a schema, to three real voters.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type AppendResult, type Client, connect, type NewEvent } from '@hivemind/api'
import { API_LIMITS } from '@hivemind/api/internal'
import { LIMITS } from '@hivemind/base'
import { createIdentity } from '@hivemind/net'
import t from 'tap'
import { codeOf } from '../rig/clients/calls.ts'
import { readLog } from '../rig/clients/logs.ts'
import { freePort, type Node, Site, startCommand, until } from '../rig/index.ts'

const site = new Site()
const remotes: Client[] = []
t.teardown(async () => {
  for (const client of remotes) client.close()
  await site.stop()
})

const voters = await site.voters(3)
const d = await site.join('d', 'a')
const asAdmin = async ({ name }: Node, line: string) => (await site.node(name).run(line)).trim()
const follower = async (): Promise<Node> => {
  const { name } = await site.leader()
  return site.node(name === 'a' ? 'b' : 'a')
}

const ports = new Map<Node, { readonly addr: string; readonly certificate: string }>()
for (const agent of [...voters, d]) {
  const { item } = await agent.client.call('https-set', { body: { on: true, listen: `127.0.0.1:${await freePort()}` } })
  ports.set(agent, { addr: item.url, certificate: item.certificate })
}
const operator = await asAdmin(site.a, 'access-token create o --permission operator')
const deployer = await asAdmin(site.a, 'access-token create ci --permission deployer --apps own-*')

async function remote(agent: Node, token: string): Promise<Client> {
  const client = connect({ ...ports.get(agent), token })
  remotes.push(client)
  await until('the token', async () => await client.call('access-show'))
  return client
}

/** The last text of a form in the log files of the plain node, which root can read there. */
async function lastInLogFiles(form: RegExp): Promise<string> {
  const folder = join(d.dataDir, 'wal')
  return await until(`${form} in ${folder}`, () =>
    readdirSync(folder)
      .sort()
      .flatMap(name => readFileSync(join(folder, name), 'latin1').match(form) ?? [])
      .at(-1)
  )
}

const events = (count: number, type: string, payload: unknown = null): NewEvent[] =>
  Array.from({ length: count }, () => ({ type, payload }))
const outcomes = (items: readonly AppendResult[]): string[] => [
  ...new Set(items.map(one => (one.type === 'refused' ? one.problem.code : one.type)))
]
const append = (client: Client, session: string, sequence: number, given: NewEvent[]) =>
  client.call('log-append', { body: { session, sequence, events: given } })
const payloadsOf = async (type: string): Promise<unknown[]> =>
  (await readLog(site.a)).filter(row => row.type === type).map(({ payload }) => payload)

t.test("nobody can append in an agent's session, so the commands of an admin take effect", async t => {
  for (const agent of [await site.leader(), await follower()]) {
    const victim = await remote(agent, await asAdmin(agent, `access-token create at-${agent.name} --permission viewer`))
    const session = await lastInLogFiles(new RegExp(`${(await agent.client.status()).id}\\.[0-9a-f]{11}`, 'g'))
    const callers = [await remote(agent, operator), await remote(d, operator), d.client, await remote(agent, deployer)]
    const codes: string[] = []
    for (const client of callers) codes.push(await codeOf(append(client, session, 1, events(512, 'taken'))))
    t.strictSame(codes, [...Array(3).fill('HIVE_API_BAD_REQUEST'), 'HIVE_API_FORBIDDEN'])

    await asAdmin(agent, `access-token revoke at-${agent.name}`)
    t.equal(await codeOf(victim.call('access-show')), 'HIVE_API_UNAUTHENTICATED', 'the token is revoked')
    await asAdmin(agent, `resource create note at-${agent.name}`)
    t.equal(await codeOf(d.client.call('resource-show', { params: { name: `note/at-${agent.name}` } })), 'ok')
  }
  t.equal((await payloadsOf('taken')).length, 0)
})

t.test('the session of a node that has not joined yet is refused too, and similar names are not', async t => {
  const { id } = await createIdentity()
  t.equal(await codeOf(append(d.client, `${id}.0123456789a`, 1, events(1, 'early'))), 'HIVE_API_BAD_REQUEST')
  for (const session of ['shop.0123456789a', `${id}.shop`])
    t.strictSame(outcomes((await append(d.client, session, 1, events(1, 'similar'))).items), ['appended'])
})

t.test('a program that retries through other nodes appends once', async t => {
  const answers = []
  for (const { client } of [d, ...voters]) answers.push((await append(client, 'till', 1, events(2, 'sold'))).items)
  t.strictSame(answers, Array(4).fill(answers[0]))
  t.equal((await payloadsOf('sold')).length, 2)
})

/** Take the next numbers of the session that has appended a type, or so many later ones that it forgets them. */
async function useUp(type: string, code: string): Promise<void> {
  // In an envelope, the sequence number and the body follow the session.
  const session = await lastInLogFiles(new RegExp(`[0-9a-f]{24,32}(?=P\\x01..\\{"event":"${type}")`, 'gs'))
  const isForgotten = code === 'HIVE_SESSION_FORGOTTEN'
  for (let sent = 0; sent <= (isForgotten ? LIMITS.sessionAnswersMax : 0); sent += 512)
    await append(d.client, session, (isForgotten ? 1_000 : 2) + sent, events(512, 'filler'))
}

for (const code of ['HIVE_SESSION_REUSED', 'HIVE_SESSION_FORGOTTEN']) {
  t.test(`after ${code}, a client goes on in a new session`, async t => {
    const type = `client.${code.slice(13).toLowerCase()}`
    const client = connect({ dataDirectory: site.a.dataDir })
    remotes.push(client)
    await client.log.append({ type, payload: 1 })
    await useUp(type, code)
    t.equal(await codeOf(client.log.append({ type, payload: 2 })), code)
    t.equal(await codeOf(client.log.append({ type, payload: 3 })), 'ok')
    t.strictSame(await payloadsOf(type), [1, 3])
  })

  t.test(`after ${code}, log append goes on in a new session, and does not exit with 0`, async t => {
    const type = `command.${code.slice(13).toLowerCase()}`
    const command = startCommand(['log', 'append', '--type', type, '-', '--data-dir', site.a.dataDir])
    t.teardown(() => command.child.kill())
    const exit = new Promise(resolve => command.child.once('close', resolve))
    command.child.stdin?.write('1\n')
    await until('the first line', () => command.written().includes('index'))
    await useUp(type, code)
    command.child.stdin?.write('2\n')
    await until('the refusal', () => command.written().includes(code))
    command.child.stdin?.end('3\n')
    t.equal(await exit, 10)
    t.strictSame(await payloadsOf(type), [1, 3])
  })
}

t.test('the largest request is appended through a follower and a plain node, once and in order', async t => {
  const count = API_LIMITS.batchEventsMax
  const padding = 'x'.repeat(API_LIMITS.bodyBytesMax / count - 50)
  for (const agent of [await follower(), d]) {
    const type = `large.${agent.name}`
    const large = Array.from({ length: count }, (_, at) => ({ type, payload: [at, padding] }))
    const { items } = await append(agent.client, type, 1, large)
    t.strictSame(outcomes(items), ['appended'])
    t.strictSame((await append(agent.client, type, 1, large)).items, items, 'a retry gets the same results')
    t.strictSame(
      (await payloadsOf(type)).map(payload => (payload as number[])[0]),
      large.map((_, at) => at)
    )
    await asAdmin(agent, 'log append --type after')
  }
})

t.test('a batch of resources that exceeds a frame is written through a follower', async t => {
  const definition = { text: 'x'.repeat(7_900) }
  const resources = Array.from({ length: 512 }, (_, at) => ({ kind: 'page', name: `p${at}`, definition }))
  const client = await remote(await follower(), operator)
  const { items } = await client.call('resource-batch', { body: { resources, reason: 'r'.repeat(1_000) } })
  t.strictSame(
    items.map(({ outcome }) => outcome),
    Array(512).fill('created')
  )
})

t.test('a request that no frame can carry is refused, and does not wait for its deadline', async t => {
  const { client } = await follower()
  const beyond = append(client, 'beyond', Number.MAX_SAFE_INTEGER, events(2, 'beyond'))
  await t.rejects(beyond, { code: 'HIVE_WIRE_RANGE', details: { changed: 'no' } })
})

t.test('wrong events and resources get short errors', async t => {
  const source = site.path('parcels.ts')
  writeFileSync(
    source,
    `import { defineEvent, defineKind, defineRole } from '@hivemind/role'
    import { z } from 'zod'
    const SENT = defineEvent('sent', { to: z.enum(Array.from({ length: 2000 }, (_, at) => String(at))) })
    const HELD = defineEvent('held', { note: z.string() }, { needs: 'operator' })
    const LABEL = defineKind('label', { text: z.string() })
    export const role = defineRole({
      name: 'parcels', version: '1.0.0', holders: 'one', events: [SENT, HELD], kinds: [LABEL]
    })`
  )
  const leader = await site.leader()
  await asAdmin(leader, `role enable ${source}`)
  const to = { type: 'integer', enum: Array.from({ length: 2_000 }, (_, at) => at) }
  await asAdmin(leader, `kind define parcel ${JSON.stringify({ type: 'object', properties: { to } })}`)
  const resources = Array.from({ length: 512 }, (_, at) => ({ kind: 'parcel', name: `p${at}`, definition: { to: -1 } }))
  for (const agent of [leader, await follower()]) {
    const client = await remote(agent, operator)
    const appended = await client.call('log-append', { body: { events: events(512, 'sent', { to: '' }) } })
    t.strictSame(outcomes(appended.items), ['HIVE_EVENT_INVALID'])
    const written = await client.call('resource-batch', { body: { resources } })
    t.match(written.items[0], { problem: { code: 'HIVE_RESOURCE_DEFINITION' } })
    for (const { length } of [JSON.stringify(appended), JSON.stringify(written)])
      t.ok(length < 512 * 1_000, `the answer has ${length} bytes`)
  }
})

/** A body of the largest size, to within one character for each of its `count` texts. */
function largest<Body>(count: number, bodyWith: (text: string) => Body): Body {
  const spare = API_LIMITS.bodyBytesMax - JSON.stringify(bodyWith('')).length
  return bodyWith('x'.repeat(Math.floor(spare / count)))
}

t.test('a plain node passes the largest append on to a voter in parts, once and in order', async t => {
  const body = largest(8, text => ({
    events: Array.from({ length: 8 }, (_, at) => ({ type: 'held', payload: { note: `${at}${text}` } }))
  }))
  await d.client.log.read()
  const client = await remote(d, operator)
  t.strictSame(outcomes((await client.call('log-append', { body })).items), ['appended'])
  const notes = (await payloadsOf('held')) as { note: string }[]
  t.equal(notes.map(({ note }) => note[0]).join(''), '01234567')
})

t.test('another request that is too large to pass on is refused, and does not wait either', async t => {
  // Only a voter may write the kind of a role.
  const resourcesWith = (text: string) =>
    Array.from({ length: 512 }, (_, at) => ({ kind: 'label', name: `l${at}`, definition: { text } }))
  const { resources } = largest(512, text => ({ resources: resourcesWith(text), reason: '' }))
  const body = largest(1, reason => ({ resources, reason }))
  const client = await remote(d, operator)
  await t.rejects(client.call('resource-batch', { body }), { code: 'HIVE_WIRE_TOO_LARGE', details: { changed: 'no' } })
  const { items } = await client.call('resource-batch', { body: { resources: resources.slice(0, 400) } })
  t.strictSame([...new Set(items.map(({ outcome }) => outcome))], ['created'])
})
