/**
 * Django with PostgreSQL and Redis (test/applications/django): the time from a joined cluster to an answer by HTTPS,
 * with two commands; then a second version with Redis from a registry that wants a password. Images are built from the
 * installed packages of Debian, and the CA is pebble.
 *
 * Starts three agents with networks of their own, buildah, runc and nginx; needs root, and also the packages
 * redis-server, python3-redis and python3-psycopg2.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { cpSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { run } from '@hivemind/system'
import { HTPASSWD, push, startRegistry } from '../../packages/roles/hypervisor/test/support/registry.ts'
import { copyPackages } from '../../test/rig/fixtures/images/debian-root.ts'
import { Cleanup, enterOwnNetwork, runSystem, until } from '../../test/rig/index.ts'
import { Pebble } from '../../test/rig/programs/pebble.ts'
import { appSite, balancersOf, HOSTS } from '../../test/rig/steps/applications.ts'
import { loadAverageText } from '../measure/comparison.ts'

const HOST = 'shop.example.com'

enterOwnNetwork()
const cleanup = new Cleanup()
// The CA and the registry listen on the loopback of a.
const site = appSite({ cleanup, own: 'a' })
const { directory } = site
const project = join(directory, 'shop')
const pebble = new Pebble(directory)
const file = join(project, 'compose.yaml')

function writeProject(): void {
  cpSync(join(import.meta.dirname, '../../test/applications/django'), project, { recursive: true })
  const python = `python${/\d+\.\d+/.exec(runSystem('/usr/bin/python3', '--version'))?.[0]}`
  const postgres = readdirSync('/usr/lib/postgresql').at(-1)
  const libraries =
    'asgiref async-timeout deprecated django gunicorn packaging pkg-resources psycopg2 redis sqlparse tz wrapt'
  copyPackages(join(project, 'packages/django'), [
    'python3-minimal',
    `${python}-minimal`,
    `lib${python}-minimal`,
    `lib${python}-stdlib`,
    'python3-distutils',
    'tzdata',
    ...libraries.split(' ').map(name => `python3-${name}`)
  ])
  copyPackages(join(project, 'packages/postgres'), [
    `postgresql-${postgres}`,
    `postgresql-client-${postgres}`,
    'tzdata'
  ])
  symlinkSync(`../lib/postgresql/${postgres}/bin/pg_isready`, join(project, 'packages/postgres/bin/pg_isready'))
  copyPackages(join(project, 'packages/redis'), ['redis-server', 'redis-tools'])
}

function writeVariables(variables: Readonly<Record<string, string>>): void {
  const all = { SECRET_KEY: 'only-for-this-trial', DB_PASSWORD: 'also-for-it', ...variables }
  writeFileSync(
    join(project, '.env'),
    Object.entries(all)
      .map(pair => `${pair.join('=')}\n`)
      .join('')
  )
}

async function visit(address: string): Promise<unknown> {
  const asked = get({ host: address, servername: HOST, headers: { host: HOST }, ca: await pebble.root() })
  const [answer] = (await once(asked, 'response')) as [IncomingMessage]
  return await json(answer)
}

/** @returns the reference of Redis in a registry whose password the cluster has */
async function publishRedis(): Promise<string> {
  const htpasswd = join(directory, 'htpasswd')
  const archive = join(directory, 'redis.tar')
  writeFileSync(htpasswd, HTPASSWD)
  const registry = await startRegistry(directory, { auth: { htpasswd: { realm: 'trial', path: htpasswd } } })
  const words = ['build', '--target=cache', `--tag=docker-archive:${archive}`, project]
  await run('buildah', words, { env: { ...process.env, ...site.commandEnv } })
  await push(`docker-archive:${archive}`, registry, 'cache:7', '--dest-creds=ann:secret')
  const host = `127.0.0.1:${registry.port}`
  const credentials = JSON.stringify({ auths: { [host]: { username: 'ann', password: 'secret' } } })
  await site.a.run('secret set registry-credentials --roles hypervisor', { input: credentials })
  await site.run('role update hypervisor --set', `registries={"${host}":{"plainHttp":true}}`)
  return `${host}/cache:7`
}

const secondsSince = (ms: number): string => ((performance.now() - ms) / 1_000).toFixed(1)

try {
  writeProject()
  writeVariables({})
  await site.voters(HOSTS.length)
  await pebble.start(80)
  const joinedMs = performance.now()
  const settings = JSON.stringify({ agreed: true, directory: pebble.url, caFile: pebble.caFile })
  await site.run('role enable certificates --on a --config', settings)
  console.log(await site.run('apply -f', file, '--yes', '--builder', 'buildah'))
  for (const [at, address] of balancersOf(site).entries())
    assert.deepEqual(await until('HTTPS', async () => await visit(address)), {
      version: '1',
      postgres: at + 1,
      redis: at + 1
    })
  console.log(`from a joined cluster to HTTPS on three nodes, with all builds: ${secondsSince(joinedMs)} s\n`)

  const override = join(project, 'pulled.yaml')
  writeFileSync(override, `services:\n  redis:\n    build: !reset null\n    image: ${await publishRedis()}\n`)
  writeVariables({ VERSION: '2' })
  const changedMs = performance.now()
  console.log(await site.run('apply -f', file, '-f', override, '--builder', 'buildah'))
  assert.deepEqual(await visit(site.network.ip('a')), { version: '2', postgres: HOSTS.length + 1, redis: 1 })
  console.log(`the second version, with the same database: ${secondsSince(changedMs)} s\n${loadAverageText()}`)
} finally {
  await pebble.stop()
  cleanup.run()
}
