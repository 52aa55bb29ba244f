/** Follows the kernel's events about rules and devices, and passes on those that may harm the networks of guests. */
import { MonitorProgram } from '@hivemind/system'
import { SIGNATURE_TABLE } from '../links.ts'

/**
 * - `rules`: another program has changed our tables.
 * - `firewall`: another program has changed rules of its own.
 * - `devices`: a device, address, route or setting has changed. The kernel does not say who did that.
 */
export type NetworkEvent = 'rules' | 'firewall' | 'devices'

/** @returns a function that takes the lines of `nft monitor`, where a comment ends each transaction */
export function ruleEventReader(): (line: string) => NetworkEvent | null {
  let isOurs = false
  return line => {
    // The other comment says that events were lost, and our signature may be among them.
    if (line.startsWith('#')) isOurs = !line.startsWith('# new generation')
    const [, object, table = ''] = /^\w+ (\w+) \w+ (\S+)/.exec(line) ?? []
    isOurs ||= table === SIGNATURE_TABLE
    if (isOurs || object === undefined) return null
    if (/^hivemind-(hn|forwarding)/.test(table)) return 'rules'
    return object === 'element' ? null : 'firewall'
  }
}

/** The addresses of other devices are left out, because a floating address is renewed twice a second. */
const DEVICE_EVENT = / h[gn]\w{12}| mtu | forwarding off/

export function networkMonitors(notify: (event: NetworkEvent) => void): readonly MonitorProgram[] {
  const read = ruleEventReader()
  return [
    new MonitorProgram(['nft', 'monitor'], line => {
      const event = read(line)
      if (event !== null) notify(event)
    }),
    new MonitorProgram(['ip', '-oneline', 'monitor', 'link', 'address', 'route', 'netconf'], line => {
      if (DEVICE_EVENT.test(line)) notify('devices')
    })
  ]
}
