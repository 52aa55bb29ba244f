/** Where the mounts of a container land when its image and its volumes have links. */
import { join } from 'node:path'
import t from 'tap'
import { resolveMounts } from '../../../src/hypervisor/drivers/container/mounts/destinations.ts'

const links = (targets: Readonly<Record<string, string>>) =>
  Object.fromEntries(Object.entries(targets).map(([name, target]) => [name, t.fixture('symlink', target)]))

const directory = t.testdir({
  image: {
    var: links({ run: '../run' }), data: links({ hidden: '/' }),
    ...links({
      top: '/', above: '../../..', detour: 'missing/../top', loop: 'loop', alias: '/data', devices: '/dev',
      log: '/dev/stdout', kernel: '/proc/sys'
    })
  },
  volume: links({ up: '..', system: '/sys', current: 'v2' })
})

/** Mounts the volume at each path. @returns where the last mount lands */
const lastOf = (paths: string): string | undefined => resolveMounts(
  join(directory, 'image'),
  paths.split(' ').map(destination => ({ destination, type: 'bind', source: join(directory, 'volume'), options: [] }))
).at(-1)?.destination

t.test('a mount lands where the links of the image and of earlier mounts lead', async t => {
  for (const [paths, destination] of Object.entries({
    '/new/path': '/new/path', '/var/run/app': '/run/app', '/above/etc': '/etc', '/log': '/dev/stdout',
    '/data /data/hidden': '/data/hidden', '/data /alias/current': '/data/v2', '/data /database/up': '/database/up',
    '/dev /dev/shm': '/dev/shm', '/data/in /data /data/in/up': '/data/in/up'
  })) t.equal(lastOf(paths), destination, paths)
})

t.test('no link makes a mount the root, or leads it into a file system of the kernel', async t => {
  for (const [paths, reason] of Object.entries({
    '/top': /root directory/, '/above': /root directory/, '/detour': /root directory/, '/loop': /too many links/,
    '/data /data/up': /root directory/, '/alias /data/up': /root directory/, '/devices': /into \/dev/,
    '/dev /log': /into \/dev/, '/kernel/net': /into \/proc/, '/data /data/system': /into \/sys/
  })) t.throws(() => lastOf(paths), reason, paths)
})
