/** Gives a container its end of each network link: `eth0`, `eth1` and so on. */
import { run } from '@hivemind/system'
import type { GuestLink } from '../driver.ts'

/** @param pid - its main process, which has not begun yet */
export async function attachLinks (pid: number, links: readonly GuestLink[]): Promise<void> {
  const inside = async (...options: readonly string[]): Promise<unknown> =>
    await run('nsenter', [`--net=/proc/${pid}/ns/net`, 'ip', ...options])
  await inside('link', 'set', 'lo', 'up')
  for (const [at, { device, mac, mtu, address, prefix }] of links.entries()) {
    const name = `eth${at}`
    await run('ip', ['link', 'set', 'dev', device, 'netns', String(pid), 'name', name])
    await inside('link', 'set', 'dev', name, 'address', mac, 'mtu', String(mtu), 'up')
    await inside('address', 'add', `${address}/${prefix}`, 'dev', name, ...address.includes(':') ? ['nodad'] : [])
  }
  const gateway = links.find(link => link.gateway !== '')?.gateway
  if (gateway !== undefined) await inside('route', 'add', 'default', 'via', gateway)
}
