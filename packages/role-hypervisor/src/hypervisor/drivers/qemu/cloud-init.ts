/** What cloud-init reads in a guest: the files of its data source NoCloud. Pure. */
import type { Guest, GuestLink } from '../driver.ts'

/** The names of resources may contain more than those of hosts. */
export const hostName = (name: string): string =>
  name.replaceAll(/[^A-Za-z0-9-]+/g, '-').replaceAll(/^-+|-+$/g, '').slice(0, 63) || 'guest'

/** By name. JSON is valid YAML. */
export function seedFiles ({ vm, links }: Pick<Guest, 'vm' | 'links'>): Readonly<Record<string, string>> {
  // Other gateways would compete with it.
  const router = links.find(({ gateway }) => gateway !== '')
  return {
    // A new installation is a new instance, for which cloud-init does everything again.
    'meta-data': JSON.stringify({
      'instance-id': `${vm.id}-${vm.install}`, 'local-hostname': hostName(vm.name)
    }),
    'user-data': vm.userData === '' ? '#cloud-config\n{}\n' : vm.userData,
    'network-config': JSON.stringify({
      version: 2,
      ethernets: Object.fromEntries(links.map((link, index) => [`eth${index}`, card(link, index, link === router)]))
    })
  }
}

function card (
  { mac, address, prefix, gateway, nameServers, searchDomain, mtu }: GuestLink, index: number, isRouter: boolean
): object {
  const search = searchDomain === undefined ? {} : { search: [searchDomain] }
  return {
    match: { macaddress: mac.toLowerCase() }, 'set-name': `eth${index}`, mtu, addresses: [`${address}/${prefix}`],
    ...isRouter ? { routes: [{ to: '0.0.0.0/0', via: gateway }] } : {},
    ...nameServers.length === 0 ? {} : { nameservers: { addresses: nameServers, ...search } }
  }
}
