/**
 * Goal: three members of etcd land on different nodes and keep their quorum in an update, and a node shows the logs of
 * its member without a voter. Method: one voter and two other real agents, with runc and Debian's etcd.
 *
 * Roles: deployer, hypervisor.
 */
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { LogLine } from '@hivemind/contracts'
import t from 'tap'
import { copyPackages } from '../rig/fixtures/images/debian-root.ts'
import { writeImage } from '../rig/fixtures/images/image-archive.ts'
import { enterOwnNetwork, expectOk } from '../rig/index.ts'
import { unpackPackages } from '../rig/programs/debian-packages.ts'
import { applyFile, appSite, appStatus, appsUnavailable, HOSTS, loseNode } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
const etcd = join(unpackPackages('bookworm', ['etcd-server']), 'usr/bin/etcd')
enterOwnNetwork()

const site = appSite({ t })

const MEMBERS = ['m1', 'm2', 'm3']
const API = 'http://127.0.0.1:2379'

function write(project: { readonly name: string } & Record<string, unknown>): string {
  const file = site.path(`${project.name}.yaml`)
  writeFileSync(file, JSON.stringify(project))
  return file
}

const member = (name: string, version: number) => ({
  image: 'etcd',
  mem_limit: '256M',
  environment: { VERSION: version },
  volumes: [`${name}:/data`],
  command: [
    '/bin/etcd',
    `--name=${name}`,
    '--data-dir=/data/etcd',
    '--listen-peer-urls=http://0.0.0.0:2380',
    `--listen-client-urls=${API}`,
    `--advertise-client-urls=${API}`,
    `--initial-advertise-peer-urls=http://${name}:2380`,
    `--initial-cluster=${MEMBERS.map(one => `${one}=http://${one}:2380`).join()}`
  ],
  // It passes only with a quorum.
  healthcheck: { test: `wget -qO- ${API}/health`, interval: '1s', timeout: '2s', retries: 10, start_period: '2m' }
})

const store = (version: number, more: object = {}): string =>
  write({
    name: 'store',
    networks: { default: { name: 'store' } },
    services: Object.fromEntries(MEMBERS.map(name => [name, { ...member(name, version), ...more }])),
    volumes: Object.fromEntries(MEMBERS.map(name => [name, { 'x-hivemind': { size: '256M' } }]))
  })

async function call(service: string, verb: string, body: object): Promise<string> {
  const wget = ['wget', '-qO-', `--post-data=${JSON.stringify(body)}`, `${API}/v3/kv/${verb}`]
  return await site.a.run('app exec store', service, '--', ...wget)
}

t.test('members that become healthy only together start on different nodes', async t => {
  await site.init('a')
  for (const name of HOSTS.slice(1)) await site.join(name, 'a')
  await site.run('role enable hypervisor')
  const root = site.path('image')
  copyPackages(root, ['hostname']) // It brings the C library.
  copyFileSync(etcd, join(root, 'bin/etcd'))
  writeImage(`${root}.tar`, root, {})
  await site.run('image import etcd', `${root}.tar`)
  expectOk(await applyFile(site, store(1), ['--yes']))
  t.same((await appStatus(site, 'store')).replicas.map(({ node }) => node).sort(), HOSTS)
})

t.test('each member has rejoined before the next one stops', async t => {
  await call('m1', 'put', { key: btoa('key'), value: btoa('kept') })
  expectOk(await applyFile(site, store(2), ['--yes']))
  const lines: LogLine[] = (await site.json('app logs store --since 1h')).items
  const events = lines.flatMap(
    ({ replica, text }) => text.match(/received terminated|ready to serve/)?.map(event => `${replica} ${event}`) ?? []
  )
  t.same(
    events.slice(MEMBERS.length),
    MEMBERS.flatMap(name => [`store.${name}.1.1 received terminated`, `store.${name}.2.1 ready to serve`])
  )
  t.match(await call('m3', 'range', { key: btoa('key') }), btoa('kept'))
})

t.test('a plan shows a new tag as a change', async t => {
  t.match(await site.run('plan -f', store(2, { image: '127.0.0.1:1/etcd:2' })), /m1 +change +1 +image/)
})

t.test('a token that a shared network locks out is named, whichever comes first', async t => {
  const create = async (name: string) =>
    await site.try(
      'access-token create',
      name,
      '--permission',
      'deployer',
      '--accept',
      'unprotects:nodes',
      '--apps',
      'store'
    )
  expectOk(await create('early'))
  const services = { web: { image: 'etcd', command: ['sleep', '1000'], networks: ['store'] } }
  const { stderr } = await applyFile(site, write({ name: 'shop', services, networks: { store: { external: true } } }))
  t.match(stderr, /blocks access to store for deployer tokens .*: early/)
  t.match(await create('late'), { code: 0, stderr: /share a network with one outside --apps: store/ })
})

t.test('a node shows the logs of its own member while the voter is off', async t => {
  const { service = '' } = (await appStatus(site, 'store')).replicas.find(({ node }) => node === 'b') ?? {}
  await loseNode(site, 'a')
  t.match(await site.b.try('app logs store --timeout 10s', service), { code: 0, stdout: /ready to serve/ })
  t.match(await site.b.try('app logs store --timeout 10s'), {
    code: 10,
    stdout: /ready to serve/,
    stderr: /lines may be missing from node a/
  })
})
