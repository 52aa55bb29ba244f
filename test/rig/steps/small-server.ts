/** The few commands that scenarios about a small server share. They take an `appSite`. */
import { mkdirSync } from 'node:fs'
import { totalmem } from 'node:os'
import { sharedCgroupOf } from '../../../packages/roles/hypervisor/src/hypervisor/drivers/container/cgroup-paths.ts'
import type { Site } from '../site.ts'
import { type Applied, applyFile, containersOf } from './applications.ts'

/** The setting of the hypervisor that leaves this much memory to guests. */
export const offering = (mib: number): string => `reservedMiB=${Math.floor(totalmem() / 2 ** 20) - mib}`

/** The buffer of dd stays full, because nobody reads the pipe. */
export const holding = (mib: number): string => `dd if=/dev/zero bs=${mib}M count=1 | sleep 3600`

/** A service of the image `tools`. */
export const shellService = (script: string, more: object = {}): object => ({
  image: 'tools',
  storage_opt: { size: '128M' },
  stop_signal: 'SIGKILL',
  command: ['sh', '-c', script.replaceAll('$', '$$$$')],
  ...more
})

/** Put this before a script. A single replica without a listening port would stop before its successor starts. */
export const LISTENING = 'busybox nc -ll -p 8080 -e true & '

/** The control group of the replicas that share memory. A container must be running. */
export const sharedGroupOf = (site: Site): string =>
  sharedCgroupOf(/.*\/guests/.exec(containersOf(site)[0] ?? '')?.[0] ?? '')

export async function deployProject(site: Site, name: string, project: object): Promise<Applied> {
  return await applyFile(site, site.write(`${name}.yaml`, JSON.stringify({ name, ...project })), ['--yes'])
}

export async function execInside(site: Site, app: string, service: string, script: string): Promise<string> {
  return (await site.run(`app exec ${app} ${service} -- sh -c`, script)).trim()
}

export async function enableBackups(site: Site): Promise<void> {
  const { recoveryKey } = (await site.json('secret rotate')).item
  mkdirSync(site.path('repository'))
  await site.run('backup enable --recovery-key-file -', site.path('repository'), { input: recoveryKey })
}
