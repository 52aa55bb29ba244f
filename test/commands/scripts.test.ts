/**
 * Goal: a script needs no retry. When a command has returned, the next request to any node sees its effect, also while
 * leaders fail. Method: three real voters with networks of their own. Each command is typed once, and its effect is
 * checked once. As a sweep, it has 200 commands and ten failures.
 *
 * Roles: certificates, dns, host, nginx.
 */
import { execFileSync } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import t from 'tap'
import { get } from '../rig/clients/steady-clients.ts'
import { enterOwnNetwork, expectOk, until } from '../rig/index.ts'
import { appSite, appsUnavailable, HOSTS } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const ROUNDS = process.env['SWEEP'] === 'all' ? 25 : 3
const FAILURES_MAX = 10

const site = appSite({ t })
const { network } = site
const SERVER = network.ip('client')
const server = createServer((_, answer) => answer.end('shop')).listen(8_000, SERVER)
await once(server, 'listening')
t.teardown(() => {
  server.close().closeAllConnections()
})

interface Step {
  readonly line: string
  readonly look: (node: string) => Promise<unknown>
  readonly sees: string
}

function stepsOf(name: string): readonly Step[] {
  const host = `${name}.test`
  const key = site.path('key')
  const certificate = site.path('certificate')
  execFileSync(
    'openssl',
    [
      'req',
      '-x509',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:P-256',
      '-nodes',
      '-days',
      '90',
      '-subj',
      `/CN=${host}`,
      '-addext',
      `subjectAltName=DNS:${host}`,
      '-keyout',
      key,
      '-out',
      certificate
    ],
    { stdio: 'ignore' }
  )
  const status =
    (more = {}) =>
    async (node: string): Promise<string> =>
      (await get({ host: network.ip(node), port: 80, headers: { host }, ...more })).slice(0, 3)
  const secure = status({ port: 443, servername: host, ca: readFileSync(certificate) })
  const address =
    (label: string) =>
    async (node: string): Promise<unknown> => {
      const resolver = new Resolver({ timeout: 30_000, tries: 1 })
      resolver.setServers([`${network.ip(node)}:7453`])
      return await resolver.resolve4(`${label}.hive.test`)
    }
  const note = async (node: string): Promise<unknown> =>
    (await site.node(node).client.call('resource-list', { query: { kind: 'note' } })).items.some(
      one => one.name === name
    )
  return [
    { line: `resource create note ${name} -d {}`, look: note, sees: 'true' },
    {
      line: `service register ${name} --port 8000 --address ${SERVER}`,
      look: address(`${name}.service`),
      sees: SERVER
    },
    { line: `route add ${host} --to service:${name}`, look: status(), sees: '200' },
    { line: `dns set ${name}.hive.test A 192.0.2.7`, look: address(name), sees: '192.0.2.7' },
    { line: `certificate import ${certificate} --key ${key}`, look: secure, sees: '200' },
    { line: `route change ${host} --allow 192.0.2.0/24`, look: secure, sees: '403' },
    { line: `route remove ${host}`, look: status(), sees: '404' },
    { line: `service deregister ${name}`, look: address(`${name}.service`), sees: 'ENOTFOUND' }
  ]
}

/** @returns what brings it back */
async function fail(node: string, how: 'killed' | 'frozen'): Promise<() => unknown> {
  const victim = site.node(node)
  if (how === 'killed') await victim.kill()
  else victim.freeze()
  return how === 'killed' ? () => victim.start() : () => victim.thaw()
}

t.before(async () => {
  await site.voters(HOSTS.length)
  const dns = JSON.stringify({ zone: 'hive.test', listen: '0.0.0.0:7453', clients: [`${SERVER}/32`] })
  for (const words of [['host'], ['nginx'], ['certificates'], ['dns', '--config', dns]])
    await site.run('role enable', ...words)
})

for (let round = 0; round < ROUNDS; round++) {
  const how = round === 0 || round > FAILURES_MAX ? null : round % 2 === 0 ? 'frozen' : 'killed'
  t.test(`each effect holds at once, in round ${round} with a ${how ?? 'working'} leader`, async t => {
    const { name: leader } = await site.leader()
    const others = HOSTS.filter(node => node !== leader)
    const [steps, typedOn = ''] = [stepsOf(`shop${round}`), others[round % 2]]
    let bringBack: (() => unknown) | undefined
    for (const [at, { line, look, sees }] of steps.entries()) {
      if (how !== null && at === ((round - 1) * 3) % steps.length) bringBack = await fail(leader, how)
      const { code, stderr } = await site.node(typedOn).try(line)
      const nodes = bringBack === undefined ? HOSTS : others
      const seen = await Promise.all(nodes.map(async node => await look(node).then(String, error => error.code)))
      t.strictSame({ code, seen }, { code: 0, seen: nodes.map(() => sees) }, line, { stderr })
    }
    await bringBack?.()
    await until(`the return of ${leader}`, async () => {
      const { items } = await site.node(leader).client.call('role-list')
      const { members } = await site.node(typedOn).client.status()
      return members.alive === HOSTS.length && items.every(({ here }) => here === null || here.state === 'ready')
    })
  })
}

const LAGS_ON_B = `import { defineRole } from '@hivemind/role'
import { z } from 'zod'

export const role = defineRole({
  name: 'slow', version: '1.0.0', holders: 'every', config: z.object({}), watches: { resources: ['brake'] },
  select: ({ resources }) => resources.map(({ name }) => name),
  async reconcile (brakes, { self }) {
    if (self.name === 'b' && brakes.includes('error')) throw new Error('a brake')
    if (self.name === 'b' && brakes.includes('hang')) await new Promise(() => {})
  }
})
`

t.test('a role that fails or hangs is named by the command that concerns it, and by no other', async t => {
  const code = site.path('slow')
  mkdirSync(code)
  writeFileSync(join(code, 'index.ts'), LAGS_ON_B)
  await site.run('role enable', code)
  const warningOf = async (line: string): Promise<string> => expectOk(await site.try(line)).stderr
  const lag = (cause: string): string =>
    `warning: b has not applied the change yet: its role slow ${cause}. See: hivemind role doctor slow\n`
  t.equal(await warningOf('resource create brake error -d {}'), lag('fails'))
  t.equal(await warningOf('resource remove brake/error --yes'), '', 'the repair is awaited')
  t.equal(await warningOf('resource create brake hang -d {}'), lag('is still at work'))
  t.equal(await warningOf('resource create note last -d {}'), '')
})
