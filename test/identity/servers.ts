/** The application in `project`: php-fpm behind nginx, and RabbitMQ with a durable queue. */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { get } from '../rig/clients/load.ts'
import { buildImage } from '../rig/fixtures/images/debian-images.ts'
import { type Site, until } from '../rig/index.ts'
import { appStatus } from '../rig/steps/applications.ts'
import { writeServersImage } from './servers-image.ts'

export const WAIT = ['--wait', '8m']
const WAIT_MS = 480_000

/** What `index.php` says about its container. */
export type Page = Readonly<Record<'version' | 'hostname' | 'address' | 'mac', string>>

export async function deploy(site: Site): Promise<void> {
  cpSync(join(import.meta.dirname, 'project'), site.path('project'), { recursive: true })
  writeServersImage(site.path('servers.tar'))
  buildImage('nginx', site.path('nginx.tar'))
  await site.run('role enable hypervisor')
  for (const name of ['servers', 'nginx']) await site.run('image import', name, site.path(`${name}.tar`))
  await apply(site, '1')
}

export async function apply(site: Site, version: string): Promise<string> {
  site.write('project/.env', `VERSION=${version}\n`)
  return await site.run('apply -f', site.path('project/compose.yaml'), '--yes', ...WAIT)
}

export async function enableBackups(site: Site): Promise<void> {
  const { recoveryKey } = (await site.json('secret rotate')).item
  writeFileSync(site.path('key'), recoveryKey, { mode: 0o600 })
  mkdirSync(site.path('repository'))
  await site.run('backup enable', site.path('repository'), '--recovery-key-file', site.path('key'))
}

/** Scale both servers to 0, and back once their replicas are gone. */
export async function pause(site: Site): Promise<void> {
  await site.run('app scale site php=0 queue=0', ...WAIT)
  await until(
    'the end of the servers',
    async () => {
      const { replicas } = await appStatus(site, 'site')
      return replicas.every(({ service }) => service !== 'php' && service !== 'queue')
    },
    WAIT_MS
  )
  await site.run('app scale site php=1 queue=1', ...WAIT)
}

/** The page through each of the two nginx, as soon as they serve. */
export async function pages(site: Site, balancer = 'a'): Promise<readonly Page[]> {
  return await Promise.all(
    ['sidecar.test', 'proxy.test'].map(
      async host =>
        await until(
          host,
          async () => {
            const { status, body } = await get(site.network.ip(balancer), host)
            return status === 200 ? (JSON.parse(body) as Page) : undefined
          },
          WAIT_MS
        )
    )
  )
}

async function inQueue(site: Site, app: string, script: string): Promise<string> {
  const exec = async (text: string): Promise<string> => await site.run(`app exec ${app} queue -- sh -ec`, text)
  await until('RabbitMQ', async () => await exec('netstat -ltn | grep :5672'), WAIT_MS)
  return await exec(script)
}

/** Put a persistent message into a durable queue of the same name, for each name. */
export async function publish(site: Site, ...names: readonly string[]): Promise<void> {
  await inQueue(
    site,
    'site',
    `for name in ${names.join(' ')}; do
    amqp-declare-queue --durable --queue $name; amqp-publish --persistent --routing-key $name --body $name; done`
  )
}

/** @throws if the queue is missing or empty */
export async function receive(site: Site, name: string, app = 'site'): Promise<string> {
  return await inQueue(site, app, `amqp-get --queue ${name}`)
}
