/**
 * Goal: when nginx itself or its host is at fault, the first line of `problems` and of `why` names the cause, the
 * remedy works as it is typed, and no visitor gets a word into a problem. Method: one real agent, in namespaces with an
 * overlay on `/usr` and a `resolv.conf` of their own.
 *
 * Roles: certificates, nginx.
 */
import { once } from 'node:events'
import { chownSync, mkdirSync, readdirSync, readFileSync, realpathSync, renameSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, request } from 'node:http'
import { createServer as createSecureServer, request as requestSecurely } from 'node:https'
import { connect, type Server } from 'node:net'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { ClusterProblem } from '@hivemind/api'
import t, { type Test } from 'tap'
import { FILES, MODULES } from '../../packages/roles/nginx/src/files.ts'
import { skip as lacksNginx } from '../../packages/roles/nginx/test/nginx.ts'
import { childrenOf, mappingsOf } from '../../packages/sdk/system/src/index.ts'
import { enterOwnNetwork, runSystem, Site, unavailable, until } from '../rig/index.ts'
import { endPrograms, stopBalancers } from '../rig/steps/balancers.ts'

const skip = lacksNginx || unavailable('ip', 'nm', 'openssl', 'prlimit', 'ss')
if (skip === false) enterOwnNetwork({ hidesMounts: true })

/** Everything that a visitor chooses has this word. */
const MARK = 'visitor'
const SHOP_PORT = 9_001
const SECURE_PORT = 9_002
const CLOSED_PORT = 9_003

const site = new Site()
const home = (file = ''): string => join(site.a.dataDir, 'roles/nginx', file)
const master = (): number => Number(readFileSync(home(FILES.pid), 'utf8'))

async function problems(): Promise<readonly ClusterProblem[]> {
  const { items } = await site.a.client.call('problem-list')
  return items.filter(({ severity, object }) => severity !== 'info' && !object.startsWith('node/'))
}

async function allIsWell(): Promise<void> {
  await until(
    'no problem',
    async () => {
      const left = (await problems()).map(({ type, object, cause }) => `${type} of ${object}: ${cause}`)
      if (left.length > 0) throw new Error(`these remain: ${left.join('; ')}`)
      return true
    },
    90_000
  )
}

interface Visit {
  readonly host?: string
  readonly path?: string
  readonly body?: string
  readonly isSecure?: boolean
}

/** @returns the status; 0 without an answer */
async function visit({ host = 'shop.test', path = `/${MARK}`, body = '', isSecure = false }: Visit): Promise<number> {
  const sent = (isSecure ? requestSecurely : request)({
    host: '127.0.0.1',
    path,
    method: body === '' ? 'GET' : 'POST',
    headers: { host, referer: MARK },
    agent: false,
    rejectUnauthorized: false,
    signal: AbortSignal.timeout(3_000)
  })
    .on('error', () => {})
    .end(body)
  return await once(sent, 'response').then(
    ([answer]: IncomingMessage[]) => answer?.resume().statusCode ?? 0,
    () => 0
  )
}

/** Keep visiting until the end of a test. */
function keepVisiting(t: Test, how: Visit): void {
  let isOver = false
  const visits = (async () => {
    for (; !isOver; await delay(200)) await visit(how)
  })()
  t.teardown(async () => {
    isOver = true
    await visits
  })
}

/**
 * Wait until problems of all these types are listed, and check the first line of `problems` and of `why`.
 *
 * @returns the problem of the first type, which is the cause
 */
async function expectFirst(t: Test, types: readonly string[], cause: RegExp, asked: string): Promise<ClusterProblem> {
  const listed = await until(
    types.join(),
    async () => {
      const all = await problems()
      return types.every(type => all.some(one => one.type === type)) && all
    },
    90_000
  )
  const text = await site.a.run('problems')
  t.comment(text)
  const found = listed.find(({ type }) => type === types[0]) as ClusterProblem
  t.match(text, new RegExp(`^critical +${found.object} .*\\n? *${cause.source}`), 'problems')
  t.match(await site.a.run(`why ${asked}`), new RegExp(`^.*\\n +critical +${found.object}: ${cause.source}`), 'why')
  t.notMatch(JSON.stringify(listed), new RegExp(`${MARK}|client:|log of the application`))
  return found
}

/** Type the commands of a remedy that have no placeholder. */
async function follow({ steps = [] }: ClusterProblem): Promise<void> {
  for (const [program = '', ...words] of steps.flatMap(({ command }) => (command === undefined ? [] : [command]))) {
    if (program === 'hivemind') await site.a.run(words)
    else if (!words.includes('PACKAGE=VERSION')) runSystem(program, ...words)
  }
}

async function listen(t: Test, server: Server, port: number): Promise<void> {
  t.teardown(() => void server.close())
  await once(server.listen(port, '127.0.0.1'), 'listening')
}

function isolate(): void {
  const layers = site.path('layers')
  mkdirSync(layers)
  runSystem('mount', '-t', 'tmpfs', 'tmpfs', layers)
  for (const name of ['upper', 'work']) mkdirSync(join(layers, name))
  runSystem(
    'mount',
    '-t',
    'overlay',
    'overlay',
    '-o',
    `lowerdir=/usr,upperdir=${layers}/upper,workdir=${layers}/work`,
    '/usr'
  )
  writeFileSync(join(layers, 'resolv.conf'), 'nameserver 127.0.0.9\n')
  runSystem('mount', '--bind', join(layers, 'resolv.conf'), '/etc/resolv.conf')
  runSystem('umount', '--lazy', layers)
  runSystem('ip', 'link', 'set', 'lo', 'up')
}

/** Replace a file as dpkg does. */
function install(path: string, content: Buffer): void {
  writeFileSync(`${path}.dpkg-new`, content, { mode: 0o755 })
  renameSync(`${path}.dpkg-new`, path)
}

/** Install a version of one of nginx's libraries in which a function crashes. @returns how to go back */
function installCrashing(library: string, name: string): () => void {
  const path = realpathSync(new RegExp(`/\\S+${library}\\S+`).exec(mappingsOf(master()))?.[0] ?? '')
  const [address = ''] = new RegExp(`^\\w+(?= T ${name}\\b)`, 'm').exec(runSystem('nm', '-D', path)) ?? []
  const good = readFileSync(path)
  const at = Number.parseInt(address, 16)
  // These bytes are an illegal instruction on x64 and on arm64.
  install(path, Buffer.from(good).fill(0xff, at, at + 8))
  return () => install(path, good)
}

const shop = createServer((asked, answer) => asked.resume().on('end', () => answer.end('shop')))

t.test('a node has a route', { skip, bail: true }, async () => {
  isolate()
  await once(shop.listen(SHOP_PORT, '127.0.0.1'), 'listening')
  const pem = site.path('shop.pem')
  runSystem(
    'openssl',
    ...(
      'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 90 ' +
      `-subj /CN=shop.test -addext subjectAltName=DNS:shop.test -keyout ${pem} -out ${pem}`
    ).split(' ')
  )
  await site.init()
  await site.a.run('role enable certificates')
  await site.a.run('role enable nginx')
  await site.a.run(`certificate import ${pem}`)
  await site.a.run(`route add shop.test --to http://127.0.0.1:${SHOP_PORT} --https on`)
})

t.teardown(async () => {
  shop.close().closeAllConnections()
  endPrograms(site)
  await stopBalancers(site)
})

t.test('the program that has port 80 is named above the failure of the role', { skip }, async t => {
  await site.a.run('agent stop --processes')
  const other = createServer((_, answer) => answer.end())
  await listen(t, other, 80)
  await site.a.start()
  const cause = new RegExp(`the balancer serves no route.* port 80: .*\\b${process.pid}\\b.* has that port`)
  await follow(await expectFirst(t, ['not-listening', 'role-failing'], cause, 'shop.test'))
  other.close()
  await until('the site', async () => (await visit({})) === 200)
  await allIsWell()
})

t.test('a program that takes the port while nginx restarts is named too', { skip }, async t => {
  const { pid } = site.a
  const other = createServer((_, answer) => answer.end())
  // The last line of nginx's output is then about this request.
  await visit({ body: MARK.repeat(20_000) })
  process.kill(pid, 'SIGSTOP')
  process.kill(-master(), 'SIGKILL')
  await until('the port', async () => await listen(t, other, 80).then(() => true))
  process.kill(pid, 'SIGCONT')
  const cause = new RegExp(`the balancer .*\\b${process.pid}\\b.* has that port`)
  await expectFirst(t, ['not-listening'], cause, 'shop.test')
  other.close()
  await allIsWell()
})

t.test('a broken module is named when it keeps nginx from starting', { skip }, async t => {
  const path = realpathSync(`${MODULES}/ndk_http_module.so`)
  const good = readFileSync(path)
  await site.a.run('agent stop --processes')
  install(path, Buffer.from('broken'))
  await site.a.start()
  await expectFirst(t, ['not-answering'], /nginx .*dlopen.*ndk_http_module/, 'shop.test')
  install(path, good)
  await allIsWell()
})

t.test('a folder for uploads that the workers cannot write is named, and the remedy restores it', { skip }, async t => {
  const upload = { body: MARK.repeat(20_000) }
  chownSync(home('temp/body'), 0, 0)
  keepVisiting(t, upload)
  const cause = /nginx cannot write uploads: Permission denied, in \S+temp\/body/
  await follow(await expectFirst(t, ['cannot-write', 'balancer-errors'], cause, 'shop.test'))
  t.equal(await visit(upload), 200)
  await allIsWell()
})

t.test('a disk with too little room for an upload is named', { skip }, async t => {
  runSystem('mount', '-t', 'tmpfs', '-o', 'size=64k', 'tmpfs', home('temp/body'))
  keepVisiting(t, { body: MARK.repeat(20_000) })
  const cause = /nginx cannot write uploads: No space left for an upload of more than 64\.0 KiB/
  await follow(await expectFirst(t, ['cannot-write', 'balancer-errors'], cause, 'shop.test'))
  runSystem('umount', '--lazy', home('temp/body'))
  await allIsWell()
})

t.test('a dead name server, a closed port and a wrong certificate of a server are named', { skip }, async t => {
  const pem = readFileSync(site.path('shop.pem'))
  await listen(
    t,
    createSecureServer({ key: pem, cert: pem }, (_, answer) => answer.end()),
    SECURE_PORT
  )
  const cases = [
    ['named', 'http://db.test', 'no-instance', /.*name servers in \/etc\/resolv.conf do not resolve db.test/],
    ['closed', `http://127.0.0.1:${CLOSED_PORT}`, 'connection-refused', /the server \S+ takes no conn.*ECONNREFUSED/],
    ['secure', `https://localhost:${SECURE_PORT}`, 'tls-fails', /TLS to \S+ as localhost fails.*SELF_SIGNED_CERT/]
  ] as const
  for (const [name, target, type, cause] of cases) {
    await t.test(name, async t => {
      await site.a.run(`route add ${name}.test --to ${target} --https off`)
      keepVisiting(t, { host: `${name}.test` })
      await expectFirst(t, [type], cause, `${name}.test`)
      await site.a.run(`route remove ${name}.test --yes`)
      await allIsWell()
    })
  }
})

t.test('workers without open files are named, and the remedy raises their limit', { skip }, async t => {
  const before = childrenOf(master())
  const limit = readdirSync(`/proc/${master()}/fd`).length + 2 * before.length + 20
  runSystem('prlimit', `--nofile=${limit}:`, '--pid', String(master()))
  process.kill(master(), 'SIGHUP')
  await until('new workers', () => childrenOf(master()).every(pid => !before.includes(pid)))
  // nginx would close an idle connection, but it waits for the rest of a request.
  const held = Array.from({ length: limit * before.length }, () => connect(80, '127.0.0.1').on('error', () => {}))
  for (const socket of held) socket.write('GET / HTTP/1.1\r\n')
  t.teardown(() => held.map(socket => socket.destroy()))
  const cause = new RegExp(`nginx fails requests, because a worker has reached its limit of ${limit} open files`)
  await follow(await expectFirst(t, ['workers-full', 'not-answering'], cause, 'shop.test'))
  await allIsWell()
  t.equal(await visit({}), 200)
})

t.test('an update whose workers fail the trial is not answered with a reinstallation', { skip }, async t => {
  const goBack = installCrashing('libluajit', 'lua_newthread')
  const { cause, remedy } = await until('the problem', async () => (await problems())[0], 90_000)
  t.match(cause, /^the old nginx is still serving: \S+libluajit\S+ was replaced.*: worker process exited on signal 4/)
  t.match(remedy, /go back to that version/)
  t.notMatch(remedy, /reinstall/)
  goBack()
  await allIsWell()
})

t.test('workers that crash after an update are named with its file, and going back ends it', { skip }, async t => {
  const goBack = installCrashing('libssl', 'SSL_do_handshake')
  keepVisiting(t, { isSecure: true })
  const cause = /nginx workers keep crashing after an update of \S+libssl\S+: worker process exited on signal 4/
  const { remedy } = await expectFirst(t, ['workers-crash'], cause, 'shop.test')
  t.notMatch(remedy, /reinstall|httpsPort/)
  goBack()
  await allIsWell()
  t.equal(await visit({ isSecure: true }), 200)
})

t.test('a node that has restarted into crashing workers recovers when the package is replaced', { skip }, async t => {
  const goBack = installCrashing('libluajit', 'lua_newthread')
  process.kill(-master(), 'SIGKILL')
  await expectFirst(t, ['workers-crash'], /nginx workers keep crashing after an update of \S+luajit/, 'shop.test')
  goBack()
  await allIsWell()
  t.equal(await visit({ isSecure: true }), 200)
})
