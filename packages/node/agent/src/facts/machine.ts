/**
 * Reads the facts about a machine: its name, virtualisation, operating system and hardware. The facts contain sizes and
 * never usage, which changes all the time. Texts from system files are cleaned and cut to fit the schemas.
 *
 * Sources: os-release(5), proc(5), sysfs(5), and systemd's detection of virtualisation as far as it needs no
 * privileges.
 */
import type { Fact } from '@hivemind/api'
import { LIMITS } from '@hivemind/base'
import type { SystemReader } from './system-reader.ts'

const DMI = 'sys/class/dmi/id'

/** DMI names by hypervisor. */
const HYPERVISORS: ReadonlyArray<readonly [RegExp, string]> = [
  [/^KVM|^QEMU|^Amazon EC2|^Google|^OpenStack|^DigitalOcean|^Hetzner|^Scaleway|^UpCloud/i, 'kvm'],
  [/VMware/i, 'vmware'],
  [/VirtualBox|innotek/i, 'virtualbox'],
  [/^Xen/i, 'xen'],
  [/Hyper-V|Virtual Machine$/i, 'hyper-v'],
  [/Parallels/i, 'parallels'],
  [/^Bochs/i, 'bochs'],
  [/BHYVE/i, 'bhyve']
]

export async function hostFact(system: SystemReader): Promise<Fact<'host'>> {
  const vendor = cleanTextOrNull(await system.text(`${DMI}/sys_vendor`))
  const product = cleanTextOrNull(await system.text(`${DMI}/product_name`))
  return {
    name: cleanText(system.readings.hostname),
    fqdn: await fullName(system),
    virtualisation: await virtualisation(system, [product, vendor]),
    container: await container(system),
    vendor,
    product
  }
}

/** From the hostname and /etc/hosts. DNS may be slow, and may know the host by another name. */
async function fullName(system: SystemReader): Promise<string | null> {
  const { hostname } = system.readings
  if (hostname.includes('.')) return cleanTextOrNull(hostname)
  for (const line of ((await system.text('etc/hosts')) ?? '').split('\n')) {
    const [, ...names] = (line.split('#')[0] ?? '').trim().split(/\s+/)
    if (!names.includes(hostname)) continue
    const full = names.find(name => name.startsWith(`${hostname}.`))
    if (full !== undefined && full !== `${hostname}.localdomain`) return cleanTextOrNull(full)
  }
  return null
}

async function virtualisation(system: SystemReader, names: ReadonlyArray<string | null>): Promise<string | null> {
  for (const name of names) {
    const found = HYPERVISORS.find(([pattern]) => name !== null && pattern.test(name))
    if (found !== undefined) return found[1]
  }
  if (/^xen/.test((await system.text('sys/hypervisor/type')) ?? '')) return 'xen'
  const flags = /^flags\s*:.*$/m.exec((await system.text('proc/cpuinfo')) ?? '')?.[0] ?? ''
  return / hypervisor( |$)/.test(flags) ? 'unknown hypervisor' : null
}

async function container(system: SystemReader): Promise<string | null> {
  if ((await system.names('/')).includes('.dockerenv')) return 'docker'
  if ((await system.names('run')).includes('.containerenv')) return 'podman'
  const groups = (await system.text('proc/1/cgroup')) ?? ''
  const [, kind] = /\b(docker|lxc|kubepods|libpod)\b/.exec(groups) ?? []
  if (kind !== undefined) return kind
  const supervisor = await system.text('run/systemd/container')
  return cleanTextOrNull(supervisor)
}

export async function osFact(system: SystemReader): Promise<Fact<'os'>> {
  const release = parseSettings((await system.text('etc/os-release')) ?? (await system.text('usr/lib/os-release')))
  const { kernel, architecture } = system.readings
  return {
    name: cleanText(release.get('PRETTY_NAME') ?? release.get('NAME') ?? process.platform),
    id: cleanText(release.get('ID') ?? process.platform),
    version: cleanText(release.get('VERSION_ID')),
    kernel: cleanText(kernel),
    architecture: cleanText(architecture)
  }
}

/** Block devices that are not disks: loop devices, RAM disks, floppies, optical drives. */
const NO_DISK = /^(loop|ram|zram|fd|sr|nbd)\d/
const SECTOR_BYTES = 512
/** Virtual interfaces of containers, which come and go. */
const NO_INTERFACE = /^(veth|cali|lxc|tap)/
const ADDRESSES_MAX = 32

export function cpuFact({ readings: { processors, usable } }: SystemReader): Fact<'cpu'> {
  return { model: cleanText(processors[0]).replace(/ +/g, ' '), threads: processors.length, usable }
}

export async function memoryFact(system: SystemReader): Promise<Fact<'memory'>> {
  const { memoryBytes, limitBytes } = system.readings
  const [, swap] = /^SwapTotal:\s+(\d+) kB$/m.exec((await system.text('proc/meminfo')) ?? '') ?? []
  const limited = limitBytes > 0 && limitBytes < memoryBytes
  return { totalBytes: memoryBytes, swapBytes: parseWhole(swap) * 1024, limitBytes: limited ? limitBytes : null }
}

export async function disksFact(system: SystemReader): Promise<Fact<'disks'>> {
  const disks: Fact<'disks'> = []
  for (const name of await system.names('sys/block')) {
    if (NO_DISK.test(name)) continue // Each container has a loop device, so there may be hundreds.
    const bytes = parseWhole(await system.text(`sys/block/${name}/size`)) * SECTOR_BYTES
    if (bytes === 0) continue
    const rotational = (await system.text(`sys/block/${name}/queue/rotational`))?.trim() === '1'
    disks.push({
      name: cleanText(name),
      bytes,
      rotational,
      model: cleanText(await system.text(`sys/block/${name}/device/model`))
    })
  }
  return takeFitting(disks)
}

/** Local file systems only: a remote one could hang. */
export async function filesystemsFact(system: SystemReader): Promise<Fact<'filesystems'>> {
  const seen = new Set<string>()
  const found: Fact<'filesystems'> = []
  for (const line of ((await system.text('proc/self/mounts')) ?? '').split('\n')) {
    const [device = '', mount = '', type = ''] = line.split(' ').map(unescapeSpaces)
    const own = device.startsWith('/dev/') && !NO_DISK.test(device.slice('/dev/'.length))
    if (!(own || (mount === '/' && type === 'overlay')) || seen.has(device)) continue
    seen.add(device) // Other mounts of the same device share its space.
    const bytes = await system.bytes(mount)
    if (bytes === null || bytes <= 0) continue
    found.push({ mount: cleanText(mount), device: cleanText(device), type: cleanText(type), bytes })
  }
  return takeFitting(found.sort((one, other) => (one.mount < other.mount ? -1 : 1)))
}

/** Spaces in names are written as octal numbers. Source: fstab(5). */
const unescapeSpaces = (text: string): string =>
  text.replace(/\\([0-7]{3})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 8)))

export function interfacesFact({ readings: { interfaces } }: SystemReader): Fact<'interfaces'> {
  const found = Object.entries(interfaces).flatMap(([name, rows = []]) => {
    const outward = rows.filter(({ internal }) => !internal)
    if (outward.length === 0 || NO_INTERFACE.test(name)) return []
    const addresses = outward
      .map(({ cidr, address }) => cleanText(cidr ?? address))
      .sort()
      .slice(0, ADDRESSES_MAX)
    return [{ name: cleanText(name), mac: cleanText(outward[0]?.mac), addresses }]
  })
  return takeFitting(found.sort((one, other) => (one.name < other.name ? -1 : 1)))
}

const WORD_MAX = 256

/** One line without control characters. */
const cleanText = (text: string | null | undefined): string =>
  (text ?? '')
    // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what it removes.
    .replace(/[\u0000-\u001f\u007f-\u009f]+/g, ' ')
    .trim()
    .slice(0, WORD_MAX)
    .toWellFormed()

const cleanTextOrNull = (text: string | null | undefined): string | null => {
  const found = cleanText(text)
  return found === '' ? null : found
}

/** A whole number, or 0. */
function parseWhole(text: string | null | undefined): number {
  const found = Number((text ?? '').trim())
  return Number.isSafeInteger(found) && found >= 0 ? found : 0
}

/** `KEY=value` lines, values without their quotes. */
function parseSettings(text: string | null): ReadonlyMap<string, string> {
  const rows = (text ?? '').split('\n').flatMap(line => {
    const [, key, value] = /^([A-Z_]+)=(.*)$/.exec(line) ?? []
    return key === undefined || value === undefined ? [] : [[key, value.replace(/^(["'])(.*)\1$/, '$2')] as const]
  })
  return new Map(rows)
}

/** The first rows that fit into one fact. */
function takeFitting<Row>(rows: readonly Row[]): Row[] {
  const kept: Row[] = []
  let bytes = '[]'.length
  for (const row of rows) {
    bytes += Buffer.byteLength(JSON.stringify(row)) + ','.length
    if (bytes > LIMITS.feedValueBytesMax) break
    kept.push(row)
  }
  return kept
}
