/**
 * Goal: a context does not offer its token to a voter that the cluster no longer trusts. Method: three real voters,
 * of which one is replaced by a server that counts connections.
 */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { contextNamed, keepVoters } from '@hivemind/command'
import t from 'tap'
import { expectOk, freePort, run, runSystem, Site } from '../rig/index.ts'

const site = new Site({ t })
const REQUEST = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout - -subj'.split(' ')
const authority = site.path('authority.pem')
const signed = site.path('signed.pem')
writeFileSync(authority, runSystem('openssl', ...REQUEST, '/CN=authority'))
const NAME = ['-addext', 'subjectAltName=DNS:localhost']
writeFileSync(signed, runSystem('openssl', ...REQUEST, '/CN=api', ...NAME, '-CA', authority))
const env = { HOME: site.path('laptop'), NODE_EXTRA_CA_CERTS: authority }
const laptop = async (line: string) => await run(line.split(' '), undefined, { env })
const ports = { a: await freePort(), c: await freePort() }

async function add(context: string, node: string): Promise<void> {
  const { link } = (await site.node(node).json(`person add ${context} --admin`)).item
  expectOk(await laptop(`context add ${context} ${link}`))
}

async function learn(context: string): Promise<void> {
  keepVoters(env, contextNamed(env, context), { learnedAt: 0 })
  expectOk(await laptop(`node list --context ${context}`))
}

/** How often a command that prefers the stopped voter `c` connects to its port. */
async function connectionsOf(line: string, context: string): Promise<number> {
  let connections = 0
  await using server = createServer(socket => {
    connections++
    socket.destroy()
  })
  await once(server.listen(ports.c, '127.0.0.1'), 'listening')
  keepVoters(env, contextNamed(env, context), { lastAddr: `https://127.0.0.1:${ports.c}` })
  await laptop(`${line} --context ${context}`)
  return connections
}

t.test('a voter that is only down is still tried', async t => {
  await site.voters(3)
  for (const [name, port] of Object.entries(ports))
    await site.node(name).run(`agent https on --listen 127.0.0.1:${port}`)
  for (const [context, node] of [
    ['other', 'a'],
    ['own', 'c'],
    ['late', 'c']
  ] as const)
    await add(context, node)
  await site.c.run(`agent https on --certificate ${signed} --key ${signed}`)
  await add('named', 'c')
  await site.c.kill()
  await site.leader()
  await learn('own')
  t.not(await connectionsOf('node list', 'own'), 0)
})

t.test('a voter that is shut out is not tried, even at the address of the context', async t => {
  await site.a.run('epoch bump --require-approval --yes')
  for (const context of ['other', 'own']) {
    await learn(context)
    t.equal(await connectionsOf('node list', context), 0, context)
  }
  t.equal(await connectionsOf('agent https', 'own'), 0)
  t.match((await laptop('agent https --context own')).stderr, /HIVE_API_UNTRUSTED/)
})

t.test('the same holds for a context that knows the voter by the name in the certificate of a CA', async t => {
  await learn('named')
  t.equal(await connectionsOf('agent https', 'named'), 0)
})

t.test('an approval brings the voter back', async t => {
  await site.a.run('join-request approve c')
  await learn('own')
  t.not(await connectionsOf('agent https', 'own'), 0)
})

t.test('a voter that was removed is not tried', async t => {
  await site.a.run('cp remove c --yes')
  await site.a.run('node remove c --yes')
  await learn('late')
  t.equal(await connectionsOf('node list', 'late'), 0)
})
