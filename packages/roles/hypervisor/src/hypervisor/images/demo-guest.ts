/**
 * Makes a small guest from what a Linux system has: its kernel with a few modules, BusyBox, and the scripts below.
 *
 * The guest starts within seconds, even on an emulated processor. `GET /` at port 80 answers
 * `{"name":"web","boots":1,"writes":0}`, and `POST /` adds one to `writes`. Both numbers are stored on its first disk,
 * if it has one. The guest takes its address from the kernel parameter `ip=`, shuts down when the power button is
 * pressed, and has a shell at its serial port.
 */
import { copyFile, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { zstdDecompress } from 'node:zlib'
import { findProgram, replaceFile, run } from '@hivemind/system'
import { missingProgram } from './formats/tools.ts'

const unzstd = promisify(zstdDecompress)

/** What QEMU needs with `-kernel`, `-initrd` and `-append`. */
export interface DemoGuest {
  readonly kernel: string
  readonly initrd: string
  readonly parameters: string
}

/** The last two spare an emulated guest the self-tests of ciphers, and rewriting its kernel for one processor. */
const PARAMETERS = 'console=ttyS0 quiet panic=-1 cryptomgr.notests noreplace-smp'
/** A module that has no file is taken to be built into the kernel. */
const MODULES = ['virtio_pci', 'virtio_net', 'virtio_blk', 'button', 'evdev']
const INSTALL = 'install a kernel and BusyBox, in Debian and Ubuntu: apt install linux-image-cloud-amd64 busybox-static'

/** @param directory - where the files `kernel` and `initrd` are written; it can be missing */
export async function makeDemoGuest(directory: string, root = '/'): Promise<DemoGuest> {
  const version = await newestKernel(root)
  await mkdir(directory, { recursive: true })
  const work = await mkdtemp(join(directory, 'initrd-'))
  try {
    await mkdir(join(work, 'modules'))
    const modules = await readModules(join(root, 'lib/modules', version))
    for (const [index, { name, code }] of modules.entries())
      await writeFile(join(work, 'modules', `${String(index).padStart(2, '0')}-${name}.ko`), code)
    await addPrograms(work)
    const kernel = join(directory, 'kernel')
    const initrd = join(directory, 'initrd')
    await replaceFile(kernel, await readFile(join(root, 'boot', `vmlinuz-${version}`)), { mode: 0o644 })
    const archive = await run('sh', ['-c', 'find . | busybox cpio -o -H newc'], { cwd: work, encoding: 'latin1' })
    await replaceFile(initrd, Buffer.from(archive.stdout, 'latin1'), { mode: 0o644 })
    return { kernel, initrd, parameters: PARAMETERS }
  } finally {
    await rm(work, { recursive: true, force: true })
  }
}

async function newestKernel(root: string): Promise<string> {
  const listed = async (path: string): Promise<string[]> => await readdir(join(root, path)).catch(() => [])
  const modules = new Set(await listed('lib/modules'))
  const versions = (await listed('boot'))
    .filter(name => name.startsWith('vmlinuz-'))
    .map(name => name.slice('vmlinuz-'.length))
    .filter(name => modules.has(name))
  const newest = versions.sort(new Intl.Collator('en', { numeric: true }).compare).at(-1)
  if (newest === undefined)
    throw new Error(`found no kernel /boot/vmlinuz-VERSION with its modules in /lib/modules/VERSION: ${INSTALL}`)
  return newest
}

/** Add BusyBox with the libraries that it needs, and the files of the guest. */
async function addPrograms(work: string): Promise<void> {
  const busybox = findProgram('busybox')
  if (busybox === undefined) throw new Error(`found no program busybox: ${INSTALL}`)
  // A static program has no libraries, and ldd fails.
  const { stdout } = await run('ldd', [busybox]).catch(() => ({ stdout: '' }))
  const libraries = [...stdout.matchAll(/(?:=> |^\s*)(\/\S+)/gm)].flatMap(([, path]) => path ?? [])
  for (const path of libraries) {
    await mkdir(join(work, dirname(path)), { recursive: true })
    await copyFile(path, join(work, path))
  }
  await mkdir(join(work, 'bin'), { recursive: true })
  await copyFile(busybox, join(work, 'bin/busybox'))
  const { stdout: names } = await run(busybox, ['--list'])
  for (const name of names.trim().split('\n')) if (name !== 'busybox') await symlink('busybox', join(work, 'bin', name))
  for (const [path, text] of Object.entries(GUEST_FILES)) {
    await mkdir(join(work, dirname(path)), { recursive: true })
    await writeFile(join(work, path), text, { mode: 0o755 })
  }
}

interface Module {
  readonly name: string
  readonly code: Buffer
}

/** @returns the modules in the order of loading: each comes after its dependencies */
async function readModules(directory: string): Promise<readonly Module[]> {
  const paths = new Map<string, string>()
  for (const path of await readdir(join(directory, 'kernel'), { recursive: true })) {
    const name = /([^/]+)\.ko(?:\.\w+)?$/.exec(path)?.[1]
    if (name !== undefined) paths.set(name.replaceAll('-', '_'), join(directory, 'kernel', path))
  }
  const found = new Map<string, Module>()
  const add = async (name: string): Promise<void> => {
    const path = paths.get(name)
    if (path === undefined || found.has(name)) return
    const code = await unpackModule(path)
    const needs = /\0depends=([^\0]*)\0/.exec(code.toString('latin1'))?.[1] ?? ''
    for (const other of needs.split(',')) await add(other.replaceAll('-', '_'))
    found.set(name, { name, code })
  }
  for (const name of MODULES) await add(name)
  return [...found.values()]
}

async function unpackModule(path: string): Promise<Buffer> {
  if (path.endsWith('.zst')) return await unzstd(await readFile(path))
  if (path.endsWith('.xz') && findProgram('xz') === undefined) throw missingProgram('xz')
  if (path.endsWith('.xz'))
    return Buffer.from((await run('xz', ['-dc', path], { encoding: 'latin1' })).stdout, 'latin1')
  return await readFile(path)
}

/** The boot script. It keeps both counters in `/state`, and in the first line of the raw first disk. */
const START = `#!/bin/sh
mount -t devtmpfs dev /dev
mount -t proc proc /proc
mount -t sysfs sys /sys
for module in /modules/*.ko; do insmod $module; done

for word in $(cat /proc/cmdline); do
  case $word in ip=*) address=\${word#ip=} ;; esac
done
ifconfig lo 127.0.0.1
if [ -n "$address" ]; then
  # ADDRESS::GATEWAY:NETMASK:NAME:DEVICE:off
  IFS=: read -r ip server gateway mask name device rest <<END
$address
END
  ifconfig \${device:-eth0} $ip netmask \${mask:-255.255.255.0} up
  [ -z "$gateway" ] || route add default gw $gateway
  hostname \${name:-guest}
fi

boots=0 writes=0
for disk in /dev/vda /dev/sda; do
  [ -b $disk ] || continue
  # A disk with something else stays as it is.
  case $(head -c 9 $disk | tr '\\0' '-') in
    demo-disk) read -r mark boots writes < $disk; echo $disk > /disk ;;
    ---------) echo $disk > /disk ;;
  esac
  break
done
echo "$((boots + 1)) $writes" > /state
/save
httpd -h /www
acpid
`

const SAVE = `#!/bin/sh
[ -f /disk ] || exit 0
read -r boots writes < /state
printf 'demo-disk %10d %10d\\n' $boots $writes | dd of=$(cat /disk) conv=notrunc,fsync 2>/dev/null
`

const ANSWER = `#!/bin/sh
if [ "$REQUEST_METHOD" = POST ]; then
  until mkdir /lock 2>/dev/null; do usleep 10000; done
  read -r boots writes < /state
  echo "$boots $((writes + 1))" > /state.new
  mv /state.new /state
  /save
  rmdir /lock
fi
read -r boots writes < /state
printf 'Content-Type: application/json\\r\\n\\r\\n'
printf '{"name":"%s","boots":%d,"writes":%d}\\n' "$(hostname)" $boots $writes
`

const PROCESSES = `::sysinit:/start
ttyS0::respawn:-/bin/sh
::ctrlaltdel:/bin/reboot
`

/** The guest's files, by path. */
export const GUEST_FILES: Readonly<Record<string, string>> = {
  init: '#!/bin/sh\nexec /bin/busybox init\n',
  start: START,
  save: SAVE,
  'etc/inittab': PROCESSES,
  'etc/acpi/PWRF/00000080': '#!/bin/sh\npoweroff\n',
  'www/cgi-bin/index.cgi': ANSWER,
  // Directories that programs need.
  'dev/.keep': '',
  'proc/.keep': '',
  'sys/.keep': '',
  'tmp/.keep': '',
  'var/log/.keep': '',
  'var/run/.keep': ''
}
