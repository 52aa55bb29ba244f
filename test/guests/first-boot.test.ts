/**
 * Goal: cloud-init runs its first boot for a new machine and for a clone, and for nothing else. Method: one real agent
 * with QEMU, and what it tells cloud-init. With `CLOUD_INIT=1`, a Debian guest of release 0.1.2 also goes through an
 * upgrade, a new address, restores and a clone, which takes six boots of several minutes. That can exceed the runner's
 * limit, so start the file itself: `CLOUD_INIT=1 TAP_TIMEOUT=0 node --conditions=hivemind-src FILE`.
 *
 * Roles: hypervisor.
 */

import { readFileSync } from 'node:fs'
import { run as runProgram } from '@hivemind/system'
import t, { type Test } from 'tap'
import { HIVEMIND, type Site, until } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'
import { guestSite, guestsUnavailable } from '../rig/steps/guests.ts'
import { debianDisk } from './debian-guest.ts'

const skip = guestsUnavailable()
const BOOT_MS = 900_000

/** One hypervisor with the network `lan`. @param hivemind - the program of another release */
async function startHypervisor(t: Test, hivemind?: string): Promise<Site> {
  const site = guestSite({ t, each: () => ({ hivemind }), timeout: '10m' })
  await site.init('a')
  await site.run('role enable hypervisor --config {"reservedMiB":0,"shutdownSeconds":300}')
  await site.run('network add lan 10.20.0.0/24 --dns 198.18.0.53')
  return site
}

async function upgrade(site: Site): Promise<void> {
  await site.run('agent stop')
  site.a.hivemind = HIVEMIND
  await site.a.start()
  await until('the end of the upgrade', async () => await site.run('upgrade finish'))
}

/** Start a guest, and read its instance from the disk for cloud-init. */
async function instanceOf(site: Site, name: string): Promise<string | undefined> {
  await site.run('vm start', name)
  const { items } = await site.a.client.call('resource-list', { query: { kind: 'vm' } })
  const id = items.find(row => row.name === name)?.id
  const seed = readFileSync(site.path(`a/roles/hypervisor/guests/${id}/seed.iso`), 'latin1')
  await site.run('vm stop', name)
  return /"instance-id":"(.+?)"/.exec(seed)?.[1]
}

/** Run a line in a guest at the address of its definition, when cloud-init is done. */
async function ssh(site: Site, name: string, line: string): Promise<string> {
  const options = ['StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null', 'BatchMode=yes', 'ConnectTimeout=30']
  const [{ address }] = (await site.json('vm list --name', name)).item
  const [command = '', ...words] = [
    ...site.network.prefix('a'),
    'ssh',
    '-i',
    site.path('key'),
    ...options.flatMap(one => ['-o', one]),
    `root@${address}`,
    `test -e /run/cloud-init/result.json && ${line}`
  ]
  return await until(`${name} to boot`, async () => (await runProgram(command, words)).stdout, BOOT_MS)
}

async function restore(site: Site, name: string, archive: string): Promise<void> {
  await site.run('vm stop', name)
  await site.run('vm undefine', name)
  await site.run('vm import', site.path(archive))
}

t.test('a restored machine is the same instance, and a clone or a new installation is not', { skip }, async t => {
  const site = await startHypervisor(t)
  await site.run('vm define db --memory 32M --disk 1M')
  const first = await instanceOf(site, 'db')
  t.type(first, 'string')
  for (const archive of ['1.tar.gz', '2.tar.gz']) {
    await site.run('vm export db', site.path(archive))
    await restore(site, 'db', archive)
  }
  t.equal(await instanceOf(site, 'db'), first, 'also after two restores')
  await site.run('vm import', site.path('2.tar.gz'), 'twin')
  t.not(await instanceOf(site, 'twin'), first)
  await site.run('vm provision db --name db')
  t.not(await instanceOf(site, 'db'), first)
})

async function liveWithDebian(t: Test): Promise<void> {
  const site = await startHypervisor(t, oldRelease(RELEASES['0.1.2'])?.hivemind)
  await site.run('image import debian', await debianDisk())
  await runProgram('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', site.path('key')])
  site.write(
    'user-data',
    `#cloud-config\n${JSON.stringify({
      disable_root: false,
      ssh_authorized_keys: [readFileSync(site.path('key.pub'), 'utf8')],
      ssh_genkeytypes: ['ed25519'],
      write_files: [{ path: '/srv/data', content: 'empty\n' }]
    })}\n`
  )
  await site.run('vm define db --image debian --network lan --user-data', site.path('user-data'))
  const LOOK = 'cat /srv/data /etc/ssh/ssh_host_ed25519_key.pub'
  const after = async (verb: string, name = 'db'): Promise<string> => {
    await site.run('vm', verb, name)
    return await ssh(site, name, `sync && ${LOOK}`)
  }
  await after('start')
  const before = await ssh(site, 'db', `echo orders > /srv/data && sync && ${LOOK}`)
  await site.run('vm export db', site.path('old.tar.gz'))
  await upgrade(site)
  t.equal(await after('reboot'), before, 'a guest of 0.1.2 does not repeat its first boot')

  await site.run('vm define db --network lan:10.20.0.77')
  t.equal(await after('reboot'), before, 'it answers at a changed address')
  t.match(await ssh(site, 'db', 'hostname -I'), /^10\.20\.0\.77 \n$/)

  await site.run('vm export db', site.path('new.tar.gz'))
  for (const archive of ['new.tar.gz', 'old.tar.gz']) {
    await restore(site, 'db', archive)
    t.equal(await after('start'), before, `it keeps its files and its host key from ${archive}`)
  }
  await site.run('vm stop db')
  await site.run('vm import', site.path('new.tar.gz'), 'twin')
  const [content, key] = (await after('start', 'twin')).split('\n')
  t.equal(content, 'empty', 'a clone is a new machine')
  t.notOk(before.includes(key?.split(' ')[1] ?? ''), 'with a host key of its own')
}

if (process.env['CLOUD_INIT'] === '1') t.test('Debian with cloud-init', { skip }, liveWithDebian)
