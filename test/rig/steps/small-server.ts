/** One real node, with the few commands that scenarios about a small server share. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { totalmem } from 'node:os'
import { join } from 'node:path'
import { sharedCgroupOf } from '../../../packages/roles/hypervisor/src/hypervisor/drivers/container/cgroup-paths.ts'
import { AppHosts, type Applied } from './applications.ts'
import { expectOk, run } from '../fleet.ts'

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

export class SmallServer extends AppHosts {
  /** The control group of the replicas that share memory. A container must be running. */
  get sharedGroup(): string {
    return sharedCgroupOf(/.*\/guests/.exec(this.containers()[0] ?? '')?.[0] ?? '')
  }

  async type(line: string): Promise<string> {
    return await this.hivemind(...line.split(' '))
  }

  async deploy(name: string, project: object): Promise<Applied> {
    const file = join(this.fleet.directory, `${name}.yaml`)
    writeFileSync(file, JSON.stringify({ name, ...project }))
    return await this.apply(file, ['--yes'])
  }

  async inside(app: string, service: string, script: string): Promise<string> {
    const words = ['app', 'exec', app, service, '--data-dir', this.living.dataDir, '--', 'sh', '-c', script]
    return expectOk(await run(words)).stdout.trim()
  }

  async problemsOf(type: string) {
    return (await this.living.client.call('problem-list', {})).items.filter(one => one.type === type)
  }

  async enableBackups(): Promise<void> {
    const { recoveryKey } = JSON.parse(await this.type('secret rotate -o json')).item
    const repository = join(this.fleet.directory, 'repository')
    mkdirSync(repository)
    expectOk(await this.run(['backup', 'enable', repository, '--recovery-key-file', '-'], 'a', recoveryKey))
  }
}
