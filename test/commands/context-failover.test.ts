/** Goal: the commands of a laptop outlive the voter of its context. Method: three real voters with HTTPS ports. */
import { once } from 'node:events'
import { statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { join } from 'node:path'
import { contextNamed, keepVoters, knownVoters } from '@hivemind/command'
import t from 'tap'
import { expectOk, freePort, lite, run, runSystem, Site } from '../rig/index.ts'

const site = new Site({ t })
const env = { HOME: site.path('laptop') }
const laptop = async (line: string) => await run(line.split(' '), undefined, { env })
const saved = () => contextNamed(env, 'prod')
const knownPorts = () => new Set(knownVoters(env, saved()).voters.map(({ addr }) => Number(new URL(addr).port)))
const ports = { a: await freePort(), b: await freePort(), c: await freePort() }

const REQUEST = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout - -subj'.split(' ')
const authorityFile = site.path('authority.pem')
const signedFile = site.path('signed.pem')
const authority = runSystem('openssl', ...REQUEST, '/CN=authority')
writeFileSync(authorityFile, authority)

/** A new key with its chain, for a name that leads to no voter. */
const signedPem = (): string =>
  [
    runSystem('openssl', ...REQUEST, '/CN=api', '-addext', 'subjectAltName=DNS:api.invalid', '-CA', authorityFile),
    authority.slice(authority.indexOf('-----BEGIN CERTIFICATE'))
  ].join('\n')

/** Make the context as old as it can be, and let it begin with its own address. */
const age = (): void => keepVoters(env, saved(), { learnedAt: 0, lastAddr: saved().addr })

t.test('a context learns the voters with an open port, and follows their changes', async t => {
  await site.voters(3)
  for (const name of ['a', 'c'] as const) await site.node(name).run(`agent https on --listen 127.0.0.1:${ports[name]}`)
  expectOk(await laptop(`context add prod ${(await site.a.json('person add ann --admin')).item.link}`))
  expectOk(await laptop('context use prod'))
  t.strictSame(knownPorts(), new Set([ports.a, ports.c]))
  const writtenAt = (): number => statSync(join(env.HOME, '.hivemind/contexts.json')).mtimeMs
  const before = writtenAt()
  writeFileSync(signedFile, signedPem())
  await site.b.run(`agent https on --listen 127.0.0.1:${ports.b} --certificate ${signedFile} --key ${signedFile}`)
  await site.c.run('agent https off')
  t.match(await site.c.run('agent https -o json'), /"turnedOff": ?true/, 'setup can tell that an admin has closed it')
  age()
  expectOk(await laptop('node list'))
  t.strictSame(knownPorts(), new Set([ports.a, ports.b]))
  t.equal(writtenAt(), before, 'the file with the tokens is left alone')
})

t.test('a frozen voter is passed over for one with a renewed certificate, and stays known', async t => {
  writeFileSync(signedFile, signedPem())
  await site.b.run('agent https on')
  site.a.freeze()
  t.match(expectOk(await laptop('auth whoami')).stdout, /^node +b,/m)
  await site.a.kill()
  await site.leader()
  age()
  expectOk(await laptop('node tag c zone=fra'))
  t.equal(knownVoters(env, saved()).lastAddr, `https://127.0.0.1:${ports.b}`)
  t.strictSame(knownPorts(), new Set([ports.a, ports.b]))
  t.match(expectOk(await lite(['nodes'], { env })).stdout, /^c /m)
  t.match((await laptop('status --all-contexts')).stdout, /^prod .* \d\/3 /m)
})

t.test('a command that acts on the agent itself goes to no other one', async t => {
  for (const line of [
    'agent stop',
    'leave --yes',
    'agent https off',
    'debug trace on',
    'process add pages',
    'service register wiki --port 80',
    'service deregister wiki',
    'role ask host deregister'
  ])
    t.equal((await laptop(line)).code, 3, line)
})

t.test('a server with another certificate gets no request', async t => {
  const pem = runSystem('openssl', ...REQUEST, '/CN=hivemind')
  let connections = 0
  let requests = 0
  await using successor = createServer({ cert: pem, key: pem }, (_, answer) => answer.end(String(++requests)))
  await once(successor.on('connection', () => connections++).listen(ports.a, '127.0.0.1'), 'listening')
  age()
  t.match(expectOk(await laptop('auth whoami')).stdout, /^node +b,/m)
  t.strictSame({ connections, requests }, { connections: 1, requests: 0 })
})

t.test('neither does one with another certificate of the same authority', async t => {
  // A voter of release 0.1.4 reports only the certificate of the authority.
  const certificate = await site.b.run('agent https --pem')
  const voters = knownVoters(env, saved()).voters.map(one =>
    one.addr.endsWith(`:${ports.b}`) ? { ...one, certificate } : one
  )
  keepVoters(env, saved(), { voters })
  await site.b.kill()
  const pem = signedPem()
  let connections = 0
  let requests = 0
  await using successor = createServer({ cert: pem, key: pem }, (_, answer) => answer.end(String(++requests)))
  await once(successor.on('connection', () => connections++).listen(ports.b, '127.0.0.1'), 'listening')
  t.match((await laptop('auth whoami')).stderr, /HIVE_API_UNTRUSTED/)
  t.strictSame({ connections, requests }, { connections: 1, requests: 0 })
})
