/** The demo guest, for tests that start real ones. */
import { accessSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { type DemoGuest, makeDemoGuest } from '../../src/hypervisor/images/demo-guest.ts'

/** What this machine lacks to make and start it; false if it has everything. For the option `skip` of a test. */
export function lacksForGuests(): string | false {
  const directories = (process.env['PATH'] ?? '').split(delimiter)
  const isThere = (path: string): boolean => {
    try {
      accessSync(path)
      return true
    } catch {
      return false
    }
  }
  const programs = ['busybox', 'qemu-system-x86_64', 'qemu-img'].filter(
    name => !directories.some(directory => isThere(join(directory, name)))
  )
  const hasKernel = isThere('/boot') && readdirSync('/boot').some(name => name.startsWith('vmlinuz-'))
  const missing = hasKernel ? programs : [...programs, 'a kernel in /boot']
  return missing.length === 0 ? false : `needs ${missing.join(', ')}`
}

/** Make it in a directory that is removed after the test. */
export async function guestImage(test: { readonly teardown: (end: () => void) => void }): Promise<DemoGuest> {
  const directory = mkdtempSync(join(tmpdir(), 'hm-guest-image-'))
  test.teardown(() => {
    rmSync(directory, { recursive: true, force: true })
  })
  return await makeDemoGuest(directory)
}
