/**
 * Decides whether guests run with KVM. Inside of some virtual machines it exists, but is many times slower than
 * emulation, so there both boot a disk that only ends QEMU, and the first one is used.
 */

import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ProgramError, run } from '@hivemind/system'
import { once } from '../once.ts'

export type Accelerator = 'kvm' | 'tcg'

/** mov al, 16; out 0xf4, al; then halt */
const PROGRAM = [0xB0, 0x10, 0xE6, 0xF4, 0xF4, 0xEB, 0xFD]
/** How QEMU ends when the program writes 16. */
const EXIT_CODE = 33

/** The BIOS does not boot a smaller disk. */
const DISK_BYTES = 1_048_576
/** Then nothing is known, and guests are emulated. */
const BOOT_MS = 60_000

/** The file of a device may be there without the device. */
export function canOpen (path: string): boolean {
  try {
    closeSync(openSync(path, 'r+'))
    return true
  } catch { return false }
}

/**
 * A real machine has no such race: the emulation could win it by chance while the node boots, and guests would not find
 * the processor that they had before.
 *
 * @param cpuInfo - as in /proc/cpuinfo
 */
export const candidatesFor = (cpuInfo: string): readonly Accelerator[] =>
  /^flags\s*:.* hypervisor( |$)/m.test(cpuInfo) ? ['kvm', 'tcg'] : ['kvm']

export const chooseAccelerator = once(choose)

async function choose (): Promise<Accelerator> {
  if (!canOpen('/dev/kvm')) return 'tcg'
  if (process.arch !== 'x64') return 'kvm'
  const directory = mkdtempSync(join(tmpdir(), 'hivemind-kvm-'))
  const disk = join(directory, 'disk')
  const content = Buffer.alloc(DISK_BYTES)
  content.set(PROGRAM)
  content.writeUInt16LE(0xAA55, 510)
  writeFileSync(disk, content)
  const end = new AbortController()
  const timer = setTimeout(() => end.abort(), BOOT_MS)
  try {
    const candidates = candidatesFor(readFileSync('/proc/cpuinfo', 'utf8'))
    return await Promise.any(candidates.map(one => boot(one, disk, end.signal)))
  } catch { return 'tcg' } finally {
    clearTimeout(timer)
    end.abort()
    rmSync(directory, { recursive: true })
  }
}

async function boot (accelerator: Accelerator, disk: string, signal: AbortSignal): Promise<Accelerator> {
  const exitCode = await run('qemu-system-x86_64', [
    '-accel', accelerator, '-m', '32M', '-nodefaults', '-display', 'none',
    '-blockdev', JSON.stringify({
      driver: 'raw', 'node-name': 'disk', 'read-only': true, file: { driver: 'file', filename: disk }
    }),
    '-device', 'virtio-blk-pci,drive=disk', '-device', 'isa-debug-exit,iobase=0xf4,iosize=4'
  ], { signal }).then(() => 0, (error: ProgramError) => error.exitCode)
  if (exitCode !== EXIT_CODE) throw new Error(`QEMU with ${accelerator} ended with code ${exitCode}`)
  return accelerator
}
