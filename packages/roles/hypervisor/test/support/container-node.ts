/** Real containers of one image in a temporary directory, without a role. */

import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { volumeDefinition } from '@hivemind/contracts'
import { until } from '../../../../../test/rig/until.ts'
import type { ImageFile, ProgramRequest, VolumeFile } from '../../src/hypervisor/driver.ts'
import { container } from '../../src/hypervisor/drivers/container/driver.ts'
import { execute } from '../../src/hypervisor/drivers/container/exec/exec.ts'
import type { Guest } from '../../src/hypervisor/own-driver.ts'
import { volume, volumeFile } from '../../src/hypervisor/volumes/driver.ts'
import { restoreVm } from '../../src/shared/vm.ts'
import { imageFile } from './tar-archive.ts'

export class ContainerNode {
  readonly #directory = mkdtempSync(join(tmpdir(), 'hm-programs-'))
  readonly #guests: Guest[] = []
  readonly #volumes = new Map<string, VolumeFile>()
  readonly #image: ImageFile

  constructor(archive: Buffer) {
    this.#image = imageFile(join(this.#directory, 'image.tar'), archive)
  }

  #guestOf(id: string, definition: Record<string, unknown>): Guest {
    const disks = join(this.#directory, 'disks', id)
    const directory = join(this.#directory, 'guests', id)
    for (const path of [disks, directory]) mkdirSync(path, { recursive: true })
    const { signal } = new AbortController()
    return {
      vm: restoreVm(id, id, definition),
      image: this.#image,
      links: [],
      disks,
      directory,
      signal,
      log: () => {},
      volume: name => this.#volumes.get(name)!
    }
  }

  async addVolume(name: string, sizeMiB = 16): Promise<void> {
    const made = this.#guestOf(`volume.${name}`, volumeDefinition(sizeMiB, 'local'))
    await volume.provision(made)
    this.#volumes.set(name, { file: volumeFile(made), directory: made.directory, sizeMiB })
  }

  async start(id: string, definition: object = {}): Promise<Guest> {
    const guest = this.#guestOf(id, { driver: 'container', memoryMiB: 128, install: 1, run: 1, ...definition })
    this.#guests.push(guest)
    await container.provision(guest)
    await begin(guest)
    return guest
  }

  async remove(): Promise<void> {
    for (const guest of this.#guests) await container.undefine(guest)
    rmSync(this.#directory, { recursive: true })
  }
}

export async function begin(guest: Guest, run = guest.vm.run): Promise<void> {
  await container.define(guest)
  await container.start({ ...guest, vm: { ...guest.vm, run } })
}

export { until }

export async function ended(guest: Guest) {
  await until(async () => (await container.status(guest)).process === 'none')
  return await container.status(guest)
}

export async function shell(guest: Guest, line: string, more: Partial<ProgramRequest> = {}) {
  const program = execute(guest, { command: ['/bin/sh', '-c', line], ...more })
  program.stdin.end()
  const [stdout, stderr, code] = await Promise.all([text(program.stdout), text(program.stderr), program.exit])
  return { stdout, stderr, code }
}
