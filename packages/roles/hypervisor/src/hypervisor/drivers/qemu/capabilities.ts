/**
 * Finds out what QEMU can do on this node: its architecture, whether to use KVM, and which processors guests can get.
 *
 * Inside some virtual machines KVM exists, but is many times slower than emulation. There, both boot a disk that only
 * ends QEMU, and the one that finishes first is used.
 */

import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ProgramError, run } from '@hivemind/system'
import * as z from 'zod'
import { ACCELERATION, PROCESSORS, processorFeature, UEFI_FEATURE } from '../../../shared/processors.ts'
import { ARCHITECTURES, type Architecture, type StartOptions } from './command-line.ts'

/** Cache the result of a slow check of this node. After a failure, the next call tries again. */
function memoize<Result>(find: () => Promise<Result>): () => Promise<Result> {
  let result: Promise<Result> | null = null
  return () =>
    (result ??= find().catch(error => {
      result = null
      throw error
    }))
}

export function architecture(): Architecture {
  const found = ARCHITECTURES[process.arch]
  if (found === undefined) throw new Error(`the qemu driver does not support the CPU architecture ${process.arch}`)
  return found
}

export async function startOptions(): Promise<StartOptions> {
  const accelerator = await chooseAccelerator()
  return { architecture: architecture(), accelerator, vhost: accelerator === 'kvm' && canOpen('/dev/vhost-net') }
}

export type Accelerator = 'kvm' | 'tcg'

/** mov al, 16; out 0xf4, al; then halt */
const PROGRAM = [0xb0, 0x10, 0xe6, 0xf4, 0xf4, 0xeb, 0xfd]
/** How QEMU ends when the program writes 16. */
const EXIT_CODE = 33

/** The BIOS does not boot a smaller disk. */
const DISK_BYTES = 1_048_576
/** If no trial boot ends within this time, guests are emulated. */
const BOOT_MS = 60_000

/** The file of a device may be there without the device. */
function canOpen(path: string): boolean {
  try {
    closeSync(openSync(path, 'r+'))
    return true
  } catch {
    return false
  }
}

/**
 * Only a virtual node compares the two. On a physical one, the emulation could win by chance while the node boots, and
 * guests would not find the processor that they had before.
 *
 * @param cpuInfo - as in /proc/cpuinfo
 */
export const candidatesFor = (cpuInfo: string): readonly Accelerator[] =>
  /^flags\s*:.* hypervisor( |$)/m.test(cpuInfo) ? ['kvm', 'tcg'] : ['kvm']

const chooseAccelerator = memoize(choose)

async function choose(): Promise<Accelerator> {
  if (!canOpen('/dev/kvm')) return 'tcg'
  if (process.arch !== 'x64') return 'kvm'
  const directory = mkdtempSync(join(tmpdir(), 'hivemind-kvm-'))
  const disk = join(directory, 'disk')
  const content = Buffer.alloc(DISK_BYTES)
  content.set(PROGRAM)
  content.writeUInt16LE(0xaa55, 510)
  writeFileSync(disk, content)
  const end = new AbortController()
  const timer = setTimeout(() => end.abort(), BOOT_MS)
  try {
    const candidates = candidatesFor(readFileSync('/proc/cpuinfo', 'utf8'))
    return await Promise.any(candidates.map(one => boot(one, disk, end.signal)))
  } catch {
    return 'tcg'
  } finally {
    clearTimeout(timer)
    end.abort()
    rmSync(directory, { recursive: true })
  }
}

async function boot(accelerator: Accelerator, disk: string, signal: AbortSignal): Promise<Accelerator> {
  const exitCode = await run(
    'qemu-system-x86_64',
    [
      '-accel',
      accelerator,
      '-m',
      '32M',
      '-nodefaults',
      '-display',
      'none',
      '-blockdev',
      JSON.stringify({
        driver: 'raw',
        'node-name': 'disk',
        'read-only': true,
        file: { driver: 'file', filename: disk }
      }),
      '-device',
      'virtio-blk-pci,drive=disk',
      '-device',
      'isa-debug-exit,iobase=0xf4,iosize=4'
    ],
    { signal }
  ).then(
    () => 0,
    (error: ProgramError) => error.exitCode
  )
  if (exitCode !== EXIT_CODE) throw new Error(`QEMU with ${accelerator} exited with code ${exitCode}`)
  return accelerator
}

const ANSWER_MS = 60_000

const COMMANDS = [
  { execute: 'qmp_capabilities' },
  { execute: 'query-cpu-definitions', id: 'models' },
  { execute: 'query-cpu-model-expansion', arguments: { type: 'full', model: { name: 'max' } }, id: 'flags' },
  { execute: 'quit' }
]

const models = z.array(z.object({ name: z.string(), 'unavailable-features': z.array(z.string()).optional() }))
const flags = z.object({ model: z.object({ props: z.record(z.string(), z.unknown()) }) })

const findProcessors = memoize(async (): Promise<readonly string[]> => {
  const { stdout } = await run(
    architecture().program,
    [
      '-machine',
      'none',
      '-accel',
      await chooseAccelerator(),
      '-nodefaults',
      '-no-user-config',
      '-display',
      'none',
      '-qmp',
      'stdio'
    ],
    { input: COMMANDS.map(command => `${JSON.stringify(command)}\n`).join(''), timeoutMs: ANSWER_MS }
  )
  const lines = stdout
    .trim()
    .split('\n')
    .map(line => JSON.parse(line) as { id?: string; return?: unknown })
  const answer = (wanted: string): unknown => lines.find(({ id }) => id === wanted)?.return
  const usable = models.parse(answer('models')).filter(model => model['unavailable-features']?.length === 0)
  const { props } = flags.parse(answer('flags')).model
  return Object.entries(PROCESSORS)
    .filter(([, one]) => usable.some(({ name }) => name === one.model) && one.flags.every(flag => props[flag] === true))
    .map(([name]) => name)
})

/** What guests can ask for. Those on arm64 always have UEFI, and the processor of their node. */
export async function features(): Promise<readonly string[]> {
  const { uefi } = architecture()
  const acceleration = ACCELERATION[await chooseAccelerator()]
  if (uefi === undefined) return [acceleration, UEFI_FEATURE]
  const processors = (await findProcessors()).map(processorFeature)
  return [acceleration, ...processors, ...(existsSync(uefi.code) ? [UEFI_FEATURE] : [])]
}
