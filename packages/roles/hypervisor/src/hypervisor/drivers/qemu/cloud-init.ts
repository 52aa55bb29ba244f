/** What cloud-init reads in a guest: the files of its data source NoCloud. Pure. */

import { diskLabelOf, isFirstInstallation } from '@hivemind/contracts'
import type { Vm } from '../../../shared/vm.ts'
import type { GuestLink } from '../../driver.ts'
import type { Guest } from '../../own-driver.ts'

/** The names of resources may contain more than those of hosts. */
export const hostName = (name: string): string =>
  name
    .replaceAll(/[^A-Za-z0-9-]+/g, '-')
    .replaceAll(/^-+|-+$/g, '')
    .slice(0, 63) || 'guest'

const ownInstance = (vm: Vm): string => `${vm.id}-${diskLabelOf(vm).install}`

/**
 * For a new instance, cloud-init does everything again: it writes files and makes host keys. An installation and a
 * clone are new ones, and a machine that was restored, or imported under its name, is not.
 *
 * @returns empty if it is unknown
 */
export function instanceOf(vm: Vm): string {
  if (!isFirstInstallation(vm)) return ownInstance(vm)
  return vm.restored === undefined ? (vm.imported?.instance ?? ownInstance(vm)) : ''
}

/** Without this, only the first boot configures the network, and a changed address would never arrive. */
const NETWORK_AT_EACH_BOOT = {
  type: 'text/cloud-config',
  content: JSON.stringify({ updates: { network: { when: ['boot-new-instance', 'boot'] } } })
}
/** A hook for a machine whose instance id is unknown. It runs first, and marks as done what earlier instances did. */
const NO_FIRST_BOOT = {
  type: 'text/cloud-boothook',
  content: '#!/bin/sh\ncp -n /var/lib/cloud/instances/*/sem/* /var/lib/cloud/instance/sem/ 2>/dev/null || true\n'
}

/** The files of the seed disk, by name. They are JSON, which is valid YAML. */
export function seedFiles({ vm, links }: Pick<Guest, 'vm' | 'links'>): Readonly<Record<string, string>> {
  // Only the first gateway gets a default route, because several routes would compete.
  const router = links.find(({ gateway }) => gateway !== '')
  const instance = instanceOf(vm)
  const vendorParts = [NETWORK_AT_EACH_BOOT, ...(instance === '' ? [NO_FIRST_BOOT] : [])]
  return {
    'meta-data': JSON.stringify({ 'instance-id': instance || ownInstance(vm), 'local-hostname': hostName(vm.name) }),
    // User data takes precedence over vendor data.
    'vendor-data': `#cloud-config-archive\n${JSON.stringify(vendorParts)}\n`,
    'user-data': vm.userData === '' ? '#cloud-config\n{}\n' : vm.userData,
    'network-config': JSON.stringify({
      version: 2,
      ethernets: Object.fromEntries(links.map((link, index) => [`eth${index}`, card(link, index, link === router)]))
    })
  }
}

function card(
  { mac, address, prefix, gateway, nameServers, searchDomain, mtu }: GuestLink,
  index: number,
  isRouter: boolean
): object {
  const search = searchDomain === undefined ? {} : { search: [searchDomain] }
  return {
    match: { macaddress: mac.toLowerCase() },
    'set-name': `eth${index}`,
    mtu,
    addresses: [`${address}/${prefix}`],
    ...(isRouter ? { routes: [{ to: '0.0.0.0/0', via: gateway }] } : {}),
    ...(nameServers.length === 0 ? {} : { nameservers: { addresses: nameServers, ...search } })
  }
}
