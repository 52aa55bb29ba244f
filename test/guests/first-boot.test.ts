/**
 * Goal: cloud-init runs its first boot for a new machine and for a clone, and for nothing else. Method: one real agent
 * with QEMU, and what it tells cloud-init. With `CLOUD_INIT=1`, a Debian guest of release 0.1.2 also goes through an
 * upgrade, a new address, restores and a clone, which takes six boots of several minutes. That can exceed the runner's
 * limit, so start the file itself: `CLOUD_INIT=1 TAP_TIMEOUT=0 node --conditions=hivemind-src FILE`.
 *
 * Roles: hypervisor.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { run as runProgram } from '@hivemind/system'
import t, { type Test } from 'tap'
import { Cleanup, expectOk, type Site as Fleet, run, until } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'
import { guestSite, guestsUnavailable } from '../rig/steps/guests.ts'
import { debianDisk } from './debian-guest.ts'

const skip = guestsUnavailable()
const BOOT_MS = 900_000

/** One hypervisor with the network `lan`. */
class Site {
  readonly #cluster: Fleet
  /** The command `hivemind`; by default that of this checkout. */
  #program: string | undefined

  constructor(t: Test, program?: string) {
    const cleanup = new Cleanup()
    this.#program = program
    this.#cluster = guestSite({ cleanup, each: () => (program === undefined ? {} : { hivemind: program }) })
    t.teardown(async () => {
      await this.#cluster.stop()
      cleanup.run()
    })
  }

  async start(): Promise<void> {
    await this.#cluster.init('a')
    await this.hivemind('role', 'enable', 'hypervisor', '--config', '{"reservedMiB":0,"shutdownSeconds":300}')
    await this.hivemind('network', 'add', 'lan', '10.20.0.0/24', '--dns', '198.18.0.53')
  }

  path(name: string): string {
    return this.#cluster.path(name)
  }

  async hivemind(...words: readonly string[]): Promise<string> {
    return expectOk(await run([...words, '--timeout', '10m', '--data-dir', this.path('a')], this.#program)).stdout
  }

  async upgrade(): Promise<void> {
    await this.hivemind('agent', 'stop')
    this.#program = undefined
    await this.#cluster.a.start()
    await until('the end of the upgrade', async () => await this.hivemind('upgrade', 'finish'))
  }

  /** Start a guest, and read its instance from the disk for cloud-init. */
  async instanceOf(name: string): Promise<string | undefined> {
    await this.hivemind('vm', 'start', name)
    const { items } = await this.#cluster.a.client.call('resource-list', { query: { kind: 'vm' } })
    const id = items.find(row => row.name === name)?.id
    const seed = readFileSync(this.path(`a/roles/hypervisor/guests/${id}/seed.iso`), 'latin1')
    await this.hivemind('vm', 'stop', name)
    return /"instance-id":"(.+?)"/.exec(seed)?.[1]
  }

  /** Run a line in a guest at the address of its definition, when cloud-init is done. */
  async ssh(name: string, line: string): Promise<string> {
    const options = ['StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null', 'BatchMode=yes', 'ConnectTimeout=30']
    const [{ address }] = JSON.parse(await this.hivemind('vm', 'list', '--name', name, '-o', 'json')).item
    const [command = '', ...words] = [
      ...this.#cluster.network.prefix('a'),
      'ssh',
      '-i',
      this.path('key'),
      ...options.flatMap(one => ['-o', one]),
      `root@${address}`,
      `test -e /run/cloud-init/result.json && ${line}`
    ]
    return await until(`${name} to boot`, async () => (await runProgram(command, words)).stdout, BOOT_MS)
  }

  async restore(name: string, archive: string): Promise<void> {
    await this.hivemind('vm', 'stop', name)
    await this.hivemind('vm', 'undefine', name)
    await this.hivemind('vm', 'import', this.path(archive))
  }
}

t.test('a restored machine is the same instance, and a clone or a new installation is not', { skip }, async t => {
  const site = new Site(t)
  await site.start()
  await site.hivemind('vm', 'define', 'db', '--memory', '32M', '--disk', '1M')
  const first = await site.instanceOf('db')
  t.type(first, 'string')
  for (const archive of ['1.tar.gz', '2.tar.gz']) {
    await site.hivemind('vm', 'export', 'db', site.path(archive))
    await site.restore('db', archive)
  }
  t.equal(await site.instanceOf('db'), first, 'also after two restores')
  await site.hivemind('vm', 'import', site.path('2.tar.gz'), 'twin')
  t.not(await site.instanceOf('twin'), first)
  await site.hivemind('vm', 'provision', 'db', '--name', 'db')
  t.not(await site.instanceOf('db'), first)
})

async function liveWithDebian(t: Test): Promise<void> {
  const site = new Site(t, oldRelease(RELEASES['0.1.2'])?.hivemind)
  await site.start()
  await site.hivemind('image', 'import', 'debian', await debianDisk())
  await runProgram('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', site.path('key')])
  writeFileSync(
    site.path('user-data'),
    `#cloud-config\n${JSON.stringify({
      disable_root: false,
      ssh_authorized_keys: [readFileSync(site.path('key.pub'), 'utf8')],
      ssh_genkeytypes: ['ed25519'],
      write_files: [{ path: '/srv/data', content: 'empty\n' }]
    })}\n`
  )
  await site.hivemind(
    'vm',
    'define',
    'db',
    '--image',
    'debian',
    '--network',
    'lan',
    '--user-data',
    site.path('user-data')
  )
  const LOOK = 'cat /srv/data /etc/ssh/ssh_host_ed25519_key.pub'
  const after = async (verb: string, name = 'db'): Promise<string> => {
    await site.hivemind('vm', verb, name)
    return await site.ssh(name, `sync && ${LOOK}`)
  }
  await after('start')
  const before = await site.ssh('db', `echo orders > /srv/data && sync && ${LOOK}`)
  await site.hivemind('vm', 'export', 'db', site.path('old.tar.gz'))
  await site.upgrade()
  t.equal(await after('reboot'), before, 'a guest of 0.1.2 does not repeat its first boot')

  await site.hivemind('vm', 'define', 'db', '--network', 'lan:10.20.0.77')
  t.equal(await after('reboot'), before, 'it answers at a changed address')
  t.match(await site.ssh('db', 'hostname -I'), /^10\.20\.0\.77 \n$/)

  await site.hivemind('vm', 'export', 'db', site.path('new.tar.gz'))
  for (const archive of ['new.tar.gz', 'old.tar.gz']) {
    await site.restore('db', archive)
    t.equal(await after('start'), before, `it keeps its files and its host key from ${archive}`)
  }
  await site.hivemind('vm', 'stop', 'db')
  await site.hivemind('vm', 'import', site.path('new.tar.gz'), 'twin')
  const [content, key] = (await after('start', 'twin')).split('\n')
  t.equal(content, 'empty', 'a clone is a new machine')
  t.notOk(before.includes(key?.split(' ')[1] ?? ''), 'with a host key of its own')
}

if (process.env['CLOUD_INIT'] === '1') t.test('Debian with cloud-init', { skip }, liveWithDebian)
