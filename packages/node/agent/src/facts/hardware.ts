/**
 * Facts about hardware: processors, memory, disks, file systems, network interfaces. Sources: proc(5), sysfs(5).
 *
 * They contain sizes, never usage, which changes all the time.
 */
import type { Fact } from '@hivemind/api'
import type { SystemReader } from './system-reader.ts'
import { cleanText, parseWhole, takeFitting } from './text.ts'

/** Block devices that are not disks: loop devices, RAM disks, floppies, optical drives. */
const NO_DISK = /^(loop|ram|zram|fd|sr|nbd)\d/
const SECTOR_BYTES = 512
/** Virtual interfaces of containers, which come and go. */
const NO_INTERFACE = /^(veth|cali|lxc|tap)/
const ADDRESSES_MAX = 32

export function cpuFact ({ readings: { processors, usable } }: SystemReader): Fact<'cpu'> {
  return { model: cleanText(processors[0]).replace(/ +/g, ' '), threads: processors.length, usable }
}

export async function memoryFact (system: SystemReader): Promise<Fact<'memory'>> {
  const { memoryBytes, limitBytes } = system.readings
  const [, swap] = /^SwapTotal:\s+(\d+) kB$/m.exec(await system.text('proc/meminfo') ?? '') ?? []
  const limited = limitBytes > 0 && limitBytes < memoryBytes
  return { totalBytes: memoryBytes, swapBytes: parseWhole(swap) * 1024, limitBytes: limited ? limitBytes : null }
}

export async function disksFact (system: SystemReader): Promise<Fact<'disks'>> {
  const disks: Fact<'disks'> = []
  for (const name of await system.names('sys/block')) {
    const bytes = parseWhole(await system.text(`sys/block/${name}/size`)) * SECTOR_BYTES
    if (NO_DISK.test(name) || bytes === 0) continue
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
export async function filesystemsFact (system: SystemReader): Promise<Fact<'filesystems'>> {
  const seen = new Set<string>()
  const found: Fact<'filesystems'> = []
  for (const line of (await system.text('proc/self/mounts') ?? '').split('\n')) {
    const [device = '', mount = '', type = ''] = line.split(' ').map(unescapeSpaces)
    const own = device.startsWith('/dev/') && !NO_DISK.test(device.slice('/dev/'.length))
    if (!(own || (mount === '/' && type === 'overlay')) || seen.has(device)) continue
    seen.add(device) // Other mounts of the same device share its space.
    const bytes = await system.bytes(mount)
    if (bytes === null || bytes <= 0) continue
    found.push({ mount: cleanText(mount), device: cleanText(device), type: cleanText(type), bytes })
  }
  return takeFitting(found.sort((one, other) => one.mount < other.mount ? -1 : 1))
}

/** Spaces in names are written as octal numbers. Source: fstab(5). */
const unescapeSpaces = (text: string): string =>
  text.replace(/\\([0-7]{3})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 8)))

export function interfacesFact ({ readings: { interfaces } }: SystemReader): Fact<'interfaces'> {
  const found = Object.entries(interfaces).flatMap(([name, rows = []]) => {
    const outward = rows.filter(({ internal }) => !internal)
    if (outward.length === 0 || NO_INTERFACE.test(name)) return []
    const addresses = outward.map(({ cidr, address }) => cleanText(cidr ?? address)).sort().slice(0, ADDRESSES_MAX)
    return [{ name: cleanText(name), mac: cleanText(outward[0]?.mac), addresses }]
  })
  return takeFitting(found.sort((one, other) => one.name < other.name ? -1 : 1))
}
