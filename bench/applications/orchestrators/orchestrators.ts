/** One node of hivemind or of Docker Swarm, and the Compose file that both deploy. Call `enterOwnNetwork` first. */
import { cpSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Docker } from '../../../test/docker/engines/docker.ts'
import { HOST } from '../../../test/docker/engines/engine.ts'
import { writeImage } from '../../../test/rig/fixtures/images/image-archive.ts'
import { type Cleanup, runSystem, type Site, until } from '../../../test/rig/index.ts'
import { unpackPackages } from '../../../test/rig/programs/debian-packages.ts'
import { appSite } from '../../../test/rig/steps/applications.ts'

export interface Deployment {
  readonly replicas: number
  readonly version: number
}

/** Writes the file, and resolves when the orchestrator says that the deployment is complete. */
export type Deploy = (file: string, deployment: Deployment) => Promise<void>

/** `until` pauses twice as long again. More questions would take CPU time from Swarm. */
export const POLL_MS = 40
const SERVE = 'trap "exit 0" TERM; echo $$VERSION > /index.html; httpd -f -p 80 -h / & wait'

const composeText = ({ replicas, version }: Deployment, image: string): string =>
  JSON.stringify(
    {
      version: '3.8',
      services: {
        web: {
          image,
          command: ['sh', '-c', SERVE],
          environment: { VERSION: String(version) },
          healthcheck: { test: ['CMD', 'wget', '-q', '-O', '/dev/null', 'http://127.0.0.1/'], interval: '5s' },
          deploy: {
            replicas,
            endpoint_mode: 'dnsrr',
            update_config: { order: 'start-first', parallelism: 0 },
            resources: { limits: { memory: '32M' } }
          },
          'x-hivemind': { route: 'shop.test', port: 80 }
        }
      }
    },
    null,
    2
  )

/** @returns the path of its archive */
export function buildImage(directory: string): string {
  const root = join(directory, 'root')
  const archive = join(directory, 'box.tar')
  cpSync('/bin/busybox', join(root, 'bin/busybox'))
  for (const name of ['sh', 'httpd', 'wget', 'mkdir', 'chmod']) symlinkSync('busybox', join(root, 'bin', name))
  writeImage(archive, root, {})
  return archive
}

/** @param program - `hivemind` of another release */
export async function startHivemind(cleanup: Cleanup, image: string, program?: string): Promise<Deploy> {
  const site = appSite({ cleanup, own: HOST.name, hivemind: program })
  await startNode(site, image)
  return async (file, deployment) => {
    writeFileSync(file, composeText(deployment, 'box'))
    await applyFile(site, 'shop', file)
  }
}

/** @returns the directory of its guests */
export async function startNode(site: Site, image: string): Promise<string> {
  await site.init(HOST.name)
  // The disks of replicas are reserved. In a sparse file, as Docker has one here, they take no real space.
  const directory = site.path('guests')
  runSystem('mkfs.ext4', '-q', '-E', 'lazy_itable_init=1,lazy_journal_init=1', `${directory}.ext4`, '256G')
  runSystem('mount', '--mkdir', '-o', 'loop,noinit_itable', `${directory}.ext4`, directory)
  await site.run('role enable hypervisor --set', `directory=${directory}`)
  for (const role of ['nginx', 'hivemind-deployer', 'certificates']) await site.run('role enable', role)
  await until('the role placement', async () => await site.run('volume list'))
  await site.run('image import box', image)
  return directory
}

export async function applyFile(site: Site, name: string, file: string): Promise<void> {
  const words = ['apply', '-f', file, '--yes', '--wait', '10m', '--timeout', '60s']
  await site.node(HOST.name).run(words, { env: { COMPOSE_PROJECT_NAME: name } })
}

/** Downloads what the cache lacks, so call it once before `enterOwnNetwork`. */
export const installSwarm = (): string => unpackPackages('bookworm', ['docker.io', 'containerd', 'tini'])

/** @returns its id. For an image with a name, each task would first ask Docker Hub */
export async function importIntoSwarm(docker: Docker, image: string): Promise<string> {
  await docker.importImage('box', image)
  return (await docker.command('image', 'inspect', '--format={{.Id}}', 'box')).trim()
}

export async function startSwarm(cleanup: Cleanup, image: string): Promise<Deploy> {
  const docker = await Docker.start(cleanup, { root: installSwarm(), storage: 'overlay2' })
  await docker.command('swarm', 'init', '--advertise-addr', HOST.address)
  const imageId = await importIntoSwarm(docker, image)
  return async (file, { replicas, version }) => {
    writeFileSync(file, composeText({ replicas, version }, imageId))
    await docker.command('stack', 'deploy', '--resolve-image=never', '--compose-file', file, 'shop')
    // A task with a health check counts as running only when it is healthy.
    await until(`${replicas} tasks of version ${version}`, async () => {
      await delay(POLL_MS)
      const [service] = (await docker.get('/services?status=true')) as readonly Service[]
      const isUpdating = (service?.UpdateStatus?.State ?? 'completed') !== 'completed'
      if (isUpdating || service?.ServiceStatus.RunningTasks !== replicas) return false
      const tasks = (await docker.get('/tasks')) as readonly Task[]
      return (
        tasks.filter(
          ({ Status, Spec }) => Status.State === 'running' && Spec.ContainerSpec.Env.includes(`VERSION=${version}`)
        ).length === replicas
      )
    })
  }
}

export interface Service {
  readonly ServiceStatus: { readonly RunningTasks: number }
  readonly UpdateStatus?: { readonly State: string }
}

interface Task {
  readonly Status: { readonly State: string }
  readonly Spec: { readonly ContainerSpec: { readonly Env: readonly string[] } }
}
