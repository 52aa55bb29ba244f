/**
 * Goal: a node that is behind says so, refuses revoked tokens, and leaves its clients to a node that is current.
 * Method: the voter `b` goes through a table of situations. Meanwhile an admin revokes a token, disables an ssh user
 * and deletes a name, and the member `e` dies. The member `d` runs the same roles as `b`, and `f` follows `b`.
 *
 * Roles: dns, ssh-proxy.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@hivemind/api'
import { type HivemindError, nodeId } from '@hivemind/base'
import { upstreamOf } from '@hivemind/kernel'
import { createIdentity } from '@hivemind/net'
import t, { type Test } from 'tap'
import { Client, serveEcho } from '../rig/clients/ssh-clients.ts'
import { HANGS, spoilSyncs } from '../rig/hosts/spoiled-syncs.ts'
import { enterOwnNetwork, lite, type Site, until } from '../rig/index.ts'
import { instancesAt, outageSite, problemsOf, resolverAt, resultsDuring, siteUnavailable } from './site.ts'

const skip = siteUnavailable('ssh', 'sshd', 'strace', 'fsfreeze')
if (!skip) enterOwnNetwork({ hidesMounts: true })

let site: Site
let target = ''
let https = { addr: '', certificate: '' }

const codeOf = (error: unknown): string => String((error as HivemindError).code)

async function appendEach(count: number, payload: unknown): Promise<void> {
  for (let done = 0; done < count; done++) await site.a.client.log.append({ type: 'test.filler', payload })
}

interface Situation {
  readonly name: string
  /** Resolves when `b` gets no more entries. @returns how to end it */
  readonly begin: (t: Test) => Promise<() => unknown>
  /** The problem that the leader lists, with its cause. */
  readonly problem: RegExp
  /** Whether its agent still answers. */
  readonly answers: boolean
  /** Whether its proxy can record a login. */
  readonly writes: boolean
  readonly check?: (t: Test) => Promise<void>
}

const SITUATIONS: readonly Situation[] = [
  {
    name: 'its disk hangs',
    problem: /^node-behind voter b is behind the leader, because its disk hangs$/,
    answers: true,
    writes: true,
    async begin(t) {
      const end = await spoilSyncs(t, site.b.pid, HANGS)
      await appendEach(300, 'more than may be in flight')
      return end
    },
    async check(t) {
      const { stdout } = await site.b.try('doctor --timeout 10s')
      t.match(stdout, /this node is behind the leader/)
      t.match(stdout, /\b[1-9]\d+ entries behind/)
      t.match(await site.b.client.call('readyz', {}).then(JSON.stringify, String), /failing|503/)
    }
  },
  {
    name: 'its disk is full',
    problem: /^node-behind voter b is behind the leader, because its disk is full$/,
    answers: true,
    writes: false,
    async begin() {
      const free = site.b.fillDisk()
      await until('the end of the reserve', async () => {
        await appendEach(4, 'x'.repeat(200_000))
        return (await site.b.client.status()).agent.diskFull !== undefined
      })
      await appendEach(300, 'more than may be in flight')
      return free
    }
  },
  {
    name: 'its agent is frozen',
    problem: /^unreachable voter b is unreachable$/,
    answers: false,
    writes: true,
    async begin() {
      site.b.freeze()
      return () => site.b.thaw()
    },
    async check(t) {
      const { stderr } = await lite(['status', '--data-dir', site.b.dataDir, '--timeout', '2s'])
      t.match(stderr, 'no response to status within 2000 ms')
    }
  },
  {
    name: 'its file system is frozen',
    problem: /^(unreachable voter b is unreachable|node-behind .* its disk hangs)$/,
    answers: false,
    writes: false,
    async begin(t) {
      const thaw = site.b.hangDisk()
      t.teardown(thaw)
      await appendEach(300, 'more than may be in flight')
      return thaw
    },
    async check(t) {
      t.match((await site.b.try('doctor --timeout 2s')).stdout, /disk +the disk of .* has not finished/)
    }
  }
]

/** A member chooses its voter by a hash of its ID, so `f` gets a key with which it chooses `b`. */
async function joinFollowerOfB(): Promise<void> {
  const voters = await Promise.all([...'abc'].map(async node => nodeId((await site.node(node).client.status()).id)))
  const { privateKeyBytes } = await until('a key that chooses b', async () => {
    const made = await createIdentity()
    return upstreamOf(made.id, voters) === voters[1] && made
  })
  mkdirSync(site.path('f'), { mode: 0o700 })
  writeFileSync(join(site.path('f'), 'identity.key'), privateKeyBytes, { mode: 0o600 })
  await site.join('f', 'a')
}

async function addUser(user: string): Promise<void> {
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', site.path(user)])
  await site.a.run(`user add ${user}`, readFileSync(site.path(`${user}.pub`), 'utf8'))
}

async function createToken(name: string): Promise<string> {
  return (await site.a.json(`access-token create ${name} --permission viewer`)).item.token
}

async function setUp(): Promise<void> {
  await site.voters(3)
  for (const node of 'de') await site.join(node, 'a')
  await joinFollowerOfB()
  target = `${site.network.ip('client')}:${(await serveEcho(site.network.ip('client'))).port}`
  await site.a.run('role enable dns --on b,d')
  await site.a.run(
    'role enable ssh-proxy --on b,d --config',
    JSON.stringify({ port: 2222, service: 'ssh', targets: [target] })
  )
  await site.a.run('dns set kept.hive.internal A 192.0.2.1')
  await addUser('ada')
  const { item } = await site.b.json(`agent https on --listen ${site.network.ip('b')}:7443`)
  https = { addr: item.url, certificate: item.certificate }
}

const sshTo = (user: string): Client =>
  new Client([
    '-i',
    site.path(user),
    '-p',
    '2222',
    '-o',
    'ConnectTimeout=5',
    '-W',
    target,
    `nobody@${site.network.ip('b')}`
  ])

async function logsIn(user: string): Promise<boolean> {
  const client = sshTo(user)
  client.child.stdin?.end()
  await client.ended
  return client.output !== ''
}

const addressOf = async (name: string): Promise<string> =>
  await resolverAt(site, 'b').resolve4(`${name}.hive.internal`).then(String, codeOf)

async function readWith(token: string): Promise<string> {
  const client = connect({ ...https, token, deadlineMs: 3_000 })
  const read = client
    .call('member-list')
    .then(({ meta }) => (meta.leader === null ? 'read without a leader' : 'read'), codeOf)
  return await read.finally(() => client.close())
}

/** What is taken away while `b` is behind. */
interface Doomed {
  readonly name: string
  readonly token: string
}

async function prepare(name: string): Promise<Doomed> {
  await until('a healthy cluster', async () => (await problemsOf(site.a)).length === 0)
  await site.a.run('cp transfer a')
  await site.a.run('role move accounts a')
  await addUser(name)
  await site.a.run(`dns set ${name}.hive.internal A 192.0.2.2`)
  const token = await createToken(name)
  const { id } = await site.b.client.status()
  await until('f to follow b', async () => (await site.node('f').client.status()).source.from === id)
  await until('b to serve', async () => (await logsIn(name)) && (await addressOf(name)) === '192.0.2.2')
  if ((await readWith(token)) !== 'read') throw new Error('the new token does not work')
  return { name, token }
}

/** Resolves ten seconds after the last change. @returns its index */
async function takeAway({ name }: Doomed): Promise<number> {
  const { commitIndex: before } = await site.a.client.status()
  await site.node('e').kill()
  const lines = [`access-token revoke ${name}`, `user disable ${name}`, `dns delete ${name}.hive.internal A --yes`]
  const typed = Promise.all(lines.map(async line => await site.a.run(line)))
  const last = await until('all changes', async () => {
    const { items } = await site.a.client.call('log-read', { query: { from: before + 1 } })
    const changes = items.filter(({ type }) => /^(member-failed|resource-|role-wrote)/.test(type))
    return changes.length > lines.length && (await site.a.client.status()).members.names.includes('e') && changes.at(-1)
  })
  await Promise.all([delay(10_000), typed])
  return last.index
}

/** Readers of `b` and `f`, which tell if an answer lacks an entry and is not marked stale. */
const readers = (index: number, { name, token }: Doomed): Array<() => Promise<string>> => [
  ...[...'bf'].flatMap(node => [
    async () => {
      const read = await site
        .node(node)
        .client.call('status', {}, { deadlineMs: 2_000 })
        .catch(() => null)
      return read === null || read.meta.stale || read.meta.index >= index ? 'honest' : `outdated status of ${node}`
    },
    async () => {
      const query = { tail: 1, consistency: 'stale' } as const
      const read = await site
        .node(node)
        .client.call('log-read', { query }, { deadlineMs: 2_000 })
        .catch(() => null)
      return read === null || read.meta.stale || read.items[0]!.index >= index ? 'honest' : `outdated log of ${node}`
    }
  ]),
  async () => ((await readWith(token)) === 'read' ? 'a revoked token' : 'honest'),
  async () => {
    const [age] = await resolverAt(site, 'b')
      .resolveTxt('_age.hive.internal')
      .catch(() => [])
    const isOutdated = String(age) === 'quorum yes' && (await addressOf(name)) === '192.0.2.2'
    return isOutdated ? 'an outdated name' : 'honest'
  }
]

const untilCaughtUp = async (): Promise<unknown> =>
  await until('b to catch up', async () => !(await site.b.client.call('status')).meta.stale)

async function checkStepsAside(t: Test, { name }: Doomed): Promise<void> {
  const results = await Promise.all([addressOf(name), addressOf('kept'), logsIn(name), logsIn('ada')])
  t.strictSame(results, ['ESERVFAIL', 'ESERVFAIL', false, false])
  t.equal(await instancesAt(site, 'd', 'ssh'), 'd:2222')
}

async function runThrough(t: Test, situation: Situation, name: string, validToken: string): Promise<void> {
  const { begin, problem, answers, writes, check } = situation
  const doomed = await prepare(name)
  const session = sshTo('ada')
  await session.echo('before')
  const end = await begin(t)
  const begunMs = performance.now()
  const at = async (seconds: number): Promise<void> => await delay(begunMs + seconds * 1_000 - performance.now())
  const index = await takeAway(doomed)
  const results = await resultsDuring(readers(index, doomed), 500, async () => {
    if (answers)
      t.strictSame([await readWith(doomed.token), await readWith(validToken)], ['HIVE_API_UNAUTHENTICATED', 'read'])
    await at(40)
    await checkStepsAside(t, doomed)
    await at(60)
    const items = await site.a.problems()
    const ofB = items.filter(({ type, object }) => object === 'node/b' && /^(node-behind|unreachable)$/.test(type))
    t.match(ofB.map(({ type, cause }) => `${type} ${cause}`).join(), problem)
    t.equal((await site.node('f').client.call('status')).meta.stale, false, 'the member has left its upstream')
    await check?.(t)
    await at(90)
    await checkStepsAside(t, doomed)
    if (writes) await session.echo('meanwhile')

    await site.network.resetHost('d')
    site.d.pid = 0
    await until('the name server to serve again', async () => (await addressOf('kept')) === '192.0.2.1')
    if (writes) await until('the proxy to serve again', async () => await logsIn('ada'))
    await end()
    await untilCaughtUp()
  })
  t.strictSame(results, ['honest'])
  session.child.kill()
  for (const node of 'de') await site.node(node).start()
  await until('the changes on b', async () => (await addressOf(name)) === 'ENOTFOUND' && !(await logsIn(name)))
}

t.test('a node that is behind says so', { skip }, async t => {
  site = outageSite(t, 'abcdef')
  await setUp()
  const validToken = await createToken('valid')
  for (const [at, situation] of SITUATIONS.entries())
    await t.test(situation.name, async t => await runThrough(t, situation, `eve${at}`, validToken))

  await t.test('it boots with a backlog', async t => {
    const doomed = await prepare('late')
    await site.b.kill()
    const events = Array.from({ length: 500 }, () => ({ type: 'test.filler', payload: 'x'.repeat(500) }))
    for (let done = 0; done < 13_000; done += events.length)
      await Promise.all(events.map(async event => await site.a.client.log.append(event)))
    const index = await takeAway(doomed)
    const results = await resultsDuring(readers(index, doomed), 5, async () => {
      site.b.launch()
      await untilCaughtUp()
      await until('the name to be gone', async () => (await addressOf(doomed.name)) === 'ENOTFOUND')
    })
    t.strictSame(results, ['honest'])
  })
})
