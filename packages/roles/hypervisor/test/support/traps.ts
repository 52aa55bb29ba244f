/**
 * Files of a node that no guest may read or change, and seeded traps that lead to them: links, devices, and qcow2 files
 * that name them. All is in a tmpfs that notes each access.
 */
import { execFileSync } from 'node:child_process'
import { lstatSync, mkdirSync, mkdtempSync, rmdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { randomFrom } from '../model/random.ts'
import type { TarEntry } from './tar-archive.ts'

export const SECRET = 'a secret of the node'
export const TRAPS = ['link to a file', 'link to a directory', 'relative link', 'device'] as const
export const DISK_TRAPS = ['backing file', 'data file'] as const
export type Trap = (typeof TRAPS)[number] | (typeof DISK_TRAPS)[number]

/** Names that a hypervisor or runc would look for in a directory. */
const NAMES = ['marker', 'passwd', 'hosts', 'ptmx', 'root.qcow2', 'snapshot.json', 'one/root.qcow2', 'upper/marker']
const LOOP_MAJOR = 7

export class Traps {
  readonly root = mkdtempSync(join(tmpdir(), 'hm-traps-'))
  readonly outside = join(this.root, 'outside')
  readonly file = join(this.outside, 'marker')
  readonly #disk = join(this.root, 'disk')
  readonly #device: string
  readonly #random: () => number

  constructor(seed: number) {
    this.#random = randomFrom(seed)
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4g,strictatime,mode=700', 'tmpfs', this.root])
    for (const path of [...NAMES.map(name => join(this.outside, name)), this.#disk]) {
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, SECRET.padEnd(4_096))
    }
    this.#device = execFileSync('losetup', ['--find', '--show', this.#disk], { encoding: 'utf8' }).trim()
  }

  /** Changes when one of the files is read or changed. udev reads devices, so only writes to that one count. */
  get state(): string {
    const paths = ['', 'one', 'upper', ...NAMES].map(name => join(this.outside, name))
    return [...paths, this.#disk]
      .map(path => {
        const { atimeNs, ctimeNs } = lstatSync(path, { bigint: true })
        return `${path} changed ${ctimeNs}${path === this.#disk ? '' : `, read ${atimeNs}`}`
      })
      .join('\n')
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random() * items.length)] as Item
  }

  some<Item>(items: readonly Item[]): readonly Item[] {
    return items.filter(() => this.#random() < 0.4)
  }

  /** Replace what is at a path. */
  plant(path: string, trap: Trap): void {
    rmSync(path, { recursive: true, force: true })
    mkdirSync(dirname(path), { recursive: true })
    if (trap === 'device') execFileSync('mknod', [path, 'b', ...this.#numbers.map(String)])
    else if (trap === 'backing file' || trap === 'data file') this.#plantDisk(path, trap)
    else symlinkSync(this.#targetOf(trap), path)
  }

  entry(name: string, trap: (typeof TRAPS)[number]): TarEntry {
    return trap === 'device'
      ? { type: 'blockDevice', name, numbers: this.#numbers }
      : { type: 'link', name, text: this.#targetOf(trap) }
  }

  remove(): void {
    execFileSync('losetup', ['--detach', this.#device])
    execFileSync('umount', ['--lazy', this.root])
    rmdirSync(this.root)
  }

  get #numbers(): readonly [number, number] {
    return [LOOP_MAJOR, Number(/\d+$/.exec(this.#device)?.[0])]
  }

  /** A link in an archive has 100 characters. */
  #targetOf(trap: Trap): string {
    return trap === 'link to a file' ? this.file : `${trap === 'relative link' ? '../'.repeat(12) : ''}${this.outside}`
  }

  /** qemu-img would empty a data file, so it gets a name of the same length, which is replaced afterwards. */
  #plantDisk(path: string, trap: Trap): void {
    const standIn = this.file.replace('outside/', 'standin-')
    const options =
      trap === 'data file' ? ['-o', `data_file=${standIn},data_file_raw=on`] : ['-u', '-b', standIn, '-F', 'raw']
    execFileSync('qemu-img', ['create', '-q', '-f', 'qcow2', ...options, path, '4096'])
    execFileSync('sed', ['-i', `s|${standIn}|${this.file}|`, path], { env: { ...process.env, LC_ALL: 'C' } })
  }
}
