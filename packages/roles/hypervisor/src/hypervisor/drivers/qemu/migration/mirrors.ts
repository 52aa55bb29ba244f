/** Copies the disks of a running guest to another QEMU process, and all that it writes from then on. */
import type { Disk } from '../../../../shared/vm.ts'
import { dropJobs, listJobs } from '../block-jobs.ts'
import type { Qmp, QmpEvent } from '../qmp.ts'
import { CREDENTIALS, checkDiskServer } from './connection.ts'

const OPEN_SECONDS = 5
const PREFIX = 'move-'

/** A block node of QEMU, and the name under which the target offers it. */
export interface Export {
  readonly node: string
  readonly name: string
}

/**
 * The NBD name under which the target offers a disk. It includes the size and image, so the copy fails if the target's
 * disk differs in these.
 */
export const exportName = (index: number, { name, sizeMiB }: Disk, image: string): string =>
  [index, name, sizeMiB, ...(index === 0 ? [image] : [])].join('-')

export class Mirrors {
  readonly #qmp: Qmp
  readonly #names: string[] = []
  /** Copies that have ended, and why; empty for those that are complete. */
  readonly #ended = new Map<string, string>()
  readonly #stop: () => void

  constructor(qmp: Qmp) {
    this.#qmp = qmp
    this.#stop = qmp.listen(event => this.#note(event))
  }

  #note({ event, data: { device, error, operation } }: QmpEvent): void {
    if (typeof device !== 'string' || !device.startsWith(PREFIX)) return
    if (event === 'BLOCK_JOB_ERROR') this.#ended.set(device, `the other node cannot ${operation}`)
    else if (event === 'BLOCK_JOB_COMPLETED' || event === 'BLOCK_JOB_CANCELLED')
      this.#ended.set(device, this.#ended.get(device) || (typeof error === 'string' ? error : ''))
  }

  async start(exports: readonly Export[], host: string, port: number): Promise<void> {
    await checkDiskServer(host, port)
    for (const { node: device, name } of exports) {
      const node = `${PREFIX}${device}`
      await this.#qmp.execute('blockdev-add', {
        driver: 'nbd',
        'node-name': node,
        server: { type: 'inet', host, port: String(port) },
        export: name,
        'tls-creds': CREDENTIALS,
        'open-timeout': OPEN_SECONDS
      })
      await this.#qmp.execute('blockdev-mirror', {
        // The target has the image, so only the differences from it are sent.
        'job-id': node,
        device,
        target: node,
        sync: 'top',
        // Writes wait for both nodes, so little is left to do while the guest is paused.
        'copy-mode': 'write-blocking'
      })
      this.#names.push(node)
    }
  }

  /**
   * @returns how much was copied and of how much, and whether both sides are the same now
   * @throws when a copy has failed
   */
  async state(): Promise<{ readonly bytes: number; readonly allBytes: number; readonly isReady: boolean }> {
    const present = await listJobs(this.#qmp, PREFIX)
    this.#check()
    return {
      bytes: present.reduce((sum, { offset }) => sum + offset, 0),
      allBytes: present.reduce((sum, { len }) => sum + len, 0),
      isReady: present.every(({ ready }) => ready)
    }
  }

  /** End all mirrors while the guest is paused. The target's disks are complete afterwards. */
  async finish(wait: () => Promise<void>, endMs: number): Promise<void> {
    this.#check()
    for (const name of this.#names) await this.#qmp.execute('block-job-cancel', { device: name })
    while (!this.#names.every(name => this.#ended.has(name))) {
      if (performance.now() > endMs) throw new Error('the other node does not answer')
      await wait()
    }
    this.#check()
  }

  /** @throws when a copy has failed */
  #check(): void {
    const problem = [...this.#ended.values()].find(one => one !== '')
    if (problem !== undefined) throw new Error(`could not copy a disk: ${problem}`)
  }

  stop(): void {
    this.#stop()
  }
}

/** End all mirrors, complete or not. The guest continues with its own disks. */
export const dropMirrors = async (qmp: Qmp, wait: () => Promise<void>): Promise<void> =>
  await dropJobs(qmp, wait, PREFIX)
