/** Where the mounts of a container land when its image and its volumes have links. */
import { join } from 'node:path'
import t from 'tap'
import { resolveMounts } from '../../../src/hypervisor/drivers/container/mounts/destinations.ts'

const links = (targets: Readonly<Record<string, string>>) =>
  Object.fromEntries(Object.entries(targets).map(([name, target]) => [name, t.fixture('symlink', target)]))

const directory = t.testdir({
  image: {
    var: links({ run: '../run' }),
    data: links({ hidden: '/' }),
    ...links({
      top: '/',
      above: '../../..',
      detour: 'missing/../top',
      loop: 'loop',
      alias: '/data',
      devices: '/dev',
      log: '/dev/stdout',
      kernel: '/proc/sys',
      shm: '/dev/shm',
      state: '/var'
    })
  },
  file: '',
  volume: links({ up: '..', system: '/sys', current: 'v2' })
})

/** Mounts the volume at each path. @returns where the last mount lands */
const lastOf = (paths: string): string | undefined =>
  resolveMounts(
    join(directory, 'image'),
    paths.split(' ').map(destination => ({ destination, type: 'bind', source: join(directory, 'volume'), options: [] }))
  ).at(-1)?.destination

t.test('a mount lands where the links of the image and of earlier mounts lead', async t => {
  for (const [paths, destination] of Object.entries({
    '/new/path': '/new/path',
    '/var/run/app': '/run/app',
    '/above/etc': '/etc',
    '/log': '/dev/stdout',
    '/data /data/hidden': '/data/hidden',
    '/data /alias/current': '/data/v2',
    '/data /database/up': '/database/up',
    '/dev /dev/shm': '/dev/shm',
    '/data/in /data /data/in/current': '/data/in/v2'
  }))
    t.equal(lastOf(paths), destination, paths)
})

t.test('no link makes a mount the root, or leads it into a file system of the kernel', async t => {
  for (const [paths, reason] of Object.entries({
    '/top': /root directory/,
    '/above': /root directory/,
    '/detour': /root directory/,
    '/loop': /too many links/,
    '/data /data/up': /root directory/,
    '/alias /data/up': /root directory/,
    '/devices': /into \/dev/,
    '/dev /log': /into \/dev/,
    '/kernel/net': /into \/proc/,
    '/data /data/system': /into \/sys/
  }))
    t.throws(() => lastOf(paths), reason, paths)
})

/** Takes mounts as `SOURCE:PATH`. @returns where they land, in the order in which they are made */
const orderOf = (mounts: string): string =>
  resolveMounts(
    join(directory, 'image'),
    mounts.split(' ').map(mount => {
      const [source = '', destination = ''] = mount.split(':')
      return { destination, type: source === 'tmpfs' ? source : 'bind', source: join(directory, source), options: [] }
    })
  )
    .map(({ destination }) => destination)
    .join(' ')

t.test('an outer mount comes first, wherever links lead it', async t => {
  for (const [mounts, order] of Object.entries({
    'volume:/run/app tmpfs:/var/run': '/run /run/app',
    'file:/run/a/b volume:/run/c tmpfs:/var/run/a tmpfs:/var/run': '/run /run/a /run/a/b /run/c',
    'volume:/var/run tmpfs:/state': '/var /var/run',
    'tmpfs:/run/current volume:/var/run': '/run /run/v2',
    'tmpfs:/run tmpfs:/var/run': '/run /run',
    'tmpfs:/run tmpfs:/run/lock volume:/run': '/run /run /run/lock',
    'file:/log tmpfs:/dev': '/dev/stdout /dev'
  }))
    t.equal(orderOf(mounts), order, mounts)
})

t.test('mounts are refused if no order is safe and shows each volume', async t => {
  for (const [mounts, reason] of Object.entries({
    'volume:/run tmpfs:/var/run': /at \/run, which the mount at \/var\/run would hide/,
    'volume:/shm tmpfs:/dev': /at \/shm, which the mount at \/dev would hide/,
    'volume:/data/in tmpfs:/data/in/up': /hides another mount/,
    'tmpfs:/run/up volume:/var/run': /root directory/
  }))
    t.throws(() => orderOf(mounts), reason, mounts)
})
