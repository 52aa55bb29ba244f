/**
 * Facts about the host and its operating system, and the virtual machine or container that it runs in.
 *
 * Sources: os-release(5); systemd's detection of virtualisation, as far as it needs no privileges: DMI, the processor's
 * flag, and files that container runtimes create.
 */
import type { Fact } from '@hivemind/api'
import type { SystemReader } from './system-reader.ts'
import { cleanText, cleanTextOrNull, parseSettings } from './text.ts'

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

export async function hostFact (system: SystemReader): Promise<Fact<'host'>> {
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
async function fullName (system: SystemReader): Promise<string | null> {
  const { hostname } = system.readings
  if (hostname.includes('.')) return cleanTextOrNull(hostname)
  for (const line of (await system.text('etc/hosts') ?? '').split('\n')) {
    const [, ...names] = (line.split('#')[0] ?? '').trim().split(/\s+/)
    if (!names.includes(hostname)) continue
    const full = names.find(name => name.startsWith(`${hostname}.`))
    if (full !== undefined && full !== `${hostname}.localdomain`) return cleanTextOrNull(full)
  }
  return null
}

async function virtualisation (system: SystemReader, names: ReadonlyArray<string | null>): Promise<string | null> {
  for (const name of names) {
    const found = HYPERVISORS.find(([pattern]) => name !== null && pattern.test(name))
    if (found !== undefined) return found[1]
  }
  if (/^xen/.test(await system.text('sys/hypervisor/type') ?? '')) return 'xen'
  const flags = /^flags\s*:.*$/m.exec(await system.text('proc/cpuinfo') ?? '')?.[0] ?? ''
  return / hypervisor( |$)/.test(flags) ? 'unknown hypervisor' : null
}

async function container (system: SystemReader): Promise<string | null> {
  if ((await system.names('/')).includes('.dockerenv')) return 'docker'
  if ((await system.names('run')).includes('.containerenv')) return 'podman'
  const groups = await system.text('proc/1/cgroup') ?? ''
  const [, kind] = /\b(docker|lxc|kubepods|libpod)\b/.exec(groups) ?? []
  if (kind !== undefined) return kind
  const supervisor = await system.text('run/systemd/container')
  return cleanTextOrNull(supervisor)
}

export async function osFact (system: SystemReader): Promise<Fact<'os'>> {
  const release = parseSettings(await system.text('etc/os-release') ?? await system.text('usr/lib/os-release'))
  const { kernel, architecture } = system.readings
  return {
    name: cleanText(release.get('PRETTY_NAME') ?? release.get('NAME') ?? process.platform),
    id: cleanText(release.get('ID') ?? process.platform),
    version: cleanText(release.get('VERSION_ID')),
    kernel: cleanText(kernel),
    architecture: cleanText(architecture)
  }
}
