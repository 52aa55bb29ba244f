/** The options that QEMU is started with. Pure. */
import { join } from 'node:path'
import { PROCESSORS, type Processor, processorOf } from '../../../shared/processors.ts'
import type { Declared } from '../../../shared/vm.ts'
import type { GuestLink, ImageFile } from '../../driver.ts'
import type { Guest } from '../../own-driver.ts'
import { hostName } from './cloud-init.ts'

/** Names in the directory of a guest. QEMU is started there, since paths of sockets must be short. */
export const FILES = {
  pid: 'pid',
  qmp: 'qmp',
  console: 'console',
  consoleLog: 'console.log',
  seed: 'seed.iso',
  log: 'qemu.log'
} as const

/** Names of disks in QEMU, by their position: `vm.disks` may have longer ones. */
const diskNode = (index: number): string => `disk${index}`

export const diskPath = (disks: string, name: string): string => join(disks, `${name}.qcow2`)

/** Name of the file with the variables of UEFI, and of its node in QEMU. No disk can have this name. */
export const VARIABLES = 'uefi_variables'

/** What a guest writes to, and so what moves with it and is in its snapshots. */
export interface BlockFile {
  readonly node: string
  readonly name: string
  readonly sizeMiB: number
}

export const blockFiles = (vm: Declared, { uefi }: Architecture): readonly BlockFile[] => [
  ...vm.disks.map((disk, index) => ({ ...disk, node: diskNode(index) })),
  ...(vm.firmware === 'uefi' && uefi !== undefined ? [{ node: VARIABLES, name: VARIABLES, sizeMiB: 0 }] : [])
]

export interface Architecture {
  readonly program: string
  /** The machine type. It has a version, so that guests can move between versions of QEMU. */
  readonly machine: string
  /** The processor of guests that name none. All servers of the last ten years support it. */
  readonly processor: string
  /** Serial port in the guest. */
  readonly console: string
  /** The firmware file that boots disks; empty for QEMU's own. */
  readonly firmware: string
  /** The firmware for guests that want UEFI, and the template of its variables. */
  readonly uefi?: { readonly code: string; readonly variables: string }
}

export const ARCHITECTURES: Readonly<Record<string, Architecture>> = {
  x64: {
    program: 'qemu-system-x86_64',
    machine: 'pc-q35-6.2',
    processor: 'Westmere',
    console: 'ttyS0',
    firmware: '',
    uefi: { code: '/usr/share/OVMF/OVMF_CODE_4M.fd', variables: '/usr/share/OVMF/OVMF_VARS_4M.fd' }
  },
  arm64: {
    program: 'qemu-system-aarch64',
    machine: 'virt-6.2,gic-version=max',
    processor: 'max',
    console: 'ttyAMA0',
    firmware: '/usr/share/qemu-efi-aarch64/QEMU_EFI.fd'
  }
}

export interface StartOptions {
  readonly architecture: Architecture
  /** `kvm`, or `tcg` to emulate. */
  readonly accelerator: 'kvm' | 'tcg'
  /** Whether the kernel carries the packets of guests, which is faster. */
  readonly vhost: boolean
  /** Memory besides that of its definition: see migration/emulation.ts. */
  readonly paddingKiB?: number
  /** More options, such as for a guest that is received from another node. */
  readonly more?: readonly string[]
}

/** With these options, the guest stays paused until QEMU gets the command `cont`. */
export function commandLine(
  guest: Pick<Guest, 'vm' | 'disks' | 'directory' | 'image' | 'links'>,
  options: StartOptions
): readonly string[] {
  const { vm, directory, image, links } = guest
  const { architecture, accelerator, vhost, paddingKiB = 0, more = [] } = options
  return [
    '-name',
    `guest=${escapeComma(vm.name)}`,
    '-pidfile',
    join(directory, FILES.pid),
    '-nodefaults',
    '-no-user-config',
    '-display',
    'none',
    '-S',
    '-action',
    'shutdown=pause',
    '-sandbox',
    'on,obsolete=deny,elevateprivileges=deny,spawn=deny,resourcecontrol=deny',
    '-machine',
    architecture.machine,
    '-accel',
    accelerator,
    '-cpu',
    processorOption(vm, architecture),
    '-smp',
    String(vm.cpus),
    '-m',
    `${vm.memoryMiB * 1_024 + paddingKiB}K`,
    ...uefiOptions(guest, architecture),
    '-chardev',
    `socket,id=qmp,path=${FILES.qmp},server=on,wait=off`,
    '-mon',
    'chardev=qmp,mode=control',
    '-chardev',
    `socket,id=console,path=${FILES.console},server=on,wait=off,` + `logfile=${FILES.consoleLog},logappend=on`,
    '-serial',
    'chardev:console',
    '-device',
    'virtio-rng-pci',
    ...diskOptions(guest),
    ...links.flatMap((link, index) => linkOptions(link, index, vhost)),
    ...(image?.format === 'kernel'
      ? kernelOptions(image, vm.name, links, architecture)
      : architecture.firmware === ''
        ? []
        : ['-bios', architecture.firmware]),
    ...more
  ]
}

/** With `enforce`, QEMU refuses to start if it lacks a feature, which a migrated guest may already be using. */
function processorOption(vm: Declared, architecture: Architecture): string {
  const name = processorOf(vm)
  if (name === '') return architecture.processor
  const known: Readonly<Record<string, Processor>> = PROCESSORS
  const found = Object.hasOwn(known, name) ? known[name] : undefined
  if (found === undefined)
    throw new Error(`unknown CPU model "${name}"; expected one of: ${Object.keys(known).join(', ')}`)
  return [found.model, ...found.flags.map(flag => `${flag}=on`), 'enforce=on'].join(',')
}

function uefiOptions({ vm, disks }: Pick<Guest, 'vm' | 'disks'>, { uefi }: Architecture): readonly string[] {
  if (vm.firmware !== 'uefi' || uefi === undefined) return []
  return [
    ...json('-blockdev', { driver: 'file', 'node-name': 'uefi', 'read-only': true, filename: uefi.code }),
    ...json('-blockdev', {
      driver: 'qcow2',
      'node-name': VARIABLES,
      file: { driver: 'file', filename: diskPath(disks, VARIABLES) },
      backing: null
    }),
    '-machine',
    `pflash0=uefi,pflash1=${VARIABLES}`
  ]
}

/** In lists of options, a comma ends a value. */
const escapeComma = (value: string): string => value.replaceAll(',', ',,')

/** An option with its value as JSON, which needs none of QEMU's escapes. */
const json = (option: string, value: object): readonly string[] => [option, JSON.stringify(value)]

function diskOptions({
  vm,
  disks,
  directory,
  image
}: Pick<Guest, 'vm' | 'disks' | 'directory' | 'image'>): readonly string[] {
  return [
    ...vm.disks.flatMap(({ name }, index) => [
      ...json('-blockdev', {
        driver: 'qcow2',
        'node-name': diskNode(index),
        discard: 'unmap',
        file: { driver: 'file', filename: diskPath(disks, name), discard: 'unmap' },
        // The backing file is given here, because the path in the disk's header may be that of another node.
        backing: index === 0 && isDisk(image) ? imageNode(image) : null
      }),
      ...json('-device', {
        driver: 'virtio-blk-pci',
        drive: diskNode(index),
        id: `drive${index}`,
        serial: name.slice(0, 20),
        bootindex: index + 1
      })
    ]),
    // The seed is the last disk, so that the names of the others do not depend on it.
    ...json('-blockdev', {
      driver: 'raw',
      'node-name': 'seed',
      'read-only': true,
      file: { driver: 'file', filename: join(directory, FILES.seed) }
    }),
    ...json('-device', { driver: 'virtio-blk-pci', drive: 'seed', id: 'seed-drive', serial: 'cidata' })
  ]
}

/** Whether the image can be the backing file of a disk. */
export const isDisk = (image: ImageFile | null): image is ImageFile =>
  image?.format === 'qcow2' || image?.format === 'raw'

const imageNode = ({ format, path }: ImageFile): object => ({
  driver: format,
  'read-only': true,
  file: { driver: 'file', filename: path }
})

function linkOptions({ device, mac, mtu }: GuestLink, index: number, vhost: boolean): readonly string[] {
  return [
    ...json('-netdev', { type: 'tap', id: `net${index}`, ifname: device, script: 'no', downscript: 'no', vhost }),
    // The empty `romfile` leaves out the firmware for booting from the network.
    ...json('-device', {
      driver: 'virtio-net-pci',
      netdev: `net${index}`,
      id: `card${index}`,
      mac,
      host_mtu: mtu,
      romfile: ''
    })
  ]
}

function kernelOptions(
  { path, parameters }: ImageFile,
  name: string,
  [link]: readonly GuestLink[],
  { console }: Architecture
): readonly string[] {
  const address =
    link === undefined
      ? ''
      : `ip=${link.address}::${link.gateway}:${netmask(link.prefix)}:${hostName(name)}:eth0:off` +
        link.nameServers
          .slice(0, 2)
          .map(server => `:${server}`)
          .join('')
  const all = [parameters.includes('console=') ? '' : `console=${console}`, address, parameters]
  return [
    '-kernel',
    join(path, 'kernel'),
    '-initrd',
    join(path, 'initrd'),
    '-append',
    all.filter(one => one !== '').join(' ')
  ]
}

const netmask = (prefix: number): string =>
  [0, 1, 2, 3].map(at => 256 - 2 ** (8 - Math.min(8, Math.max(0, prefix - 8 * at)))).join('.')
