/**
 * Debian's programs and libraries for arm64, run by qemu-user in namespaces of their own. The agent starts further
 * programs, so the kernel must know the emulator. Since Linux 6.7 a user namespace has its own table of binfmt_misc,
 * which leaves that of the host as it is. Needs root and mmdebstrap.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runSystem } from '../../rig/cleanup.ts'
import { buildRoot, rootOf } from '../../rig/hosts/container.ts'
import { unpackPackages } from '../../rig/programs/debian-packages.ts'

/** Runs a line of the shell as root. @returns what it prints @throws {Error} when it fails */
export type Shell = (line: string) => string

const PACKAGES = 'base-files,base-passwd,bash,coreutils,dash,grep,knot-dnsutils,libatomic1,libstdc++6,util-linux'
/** The field `e_machine` of an ELF file is at offset 18, and AArch64 has the number 183. */
const AARCH64 = String.raw`M:18:\xb7\x00:`
/** `$0` is the root, and `$1` the emulator, which the flag F opens at once, so that it need not be in the root. */
const PREPARE = `cd "$0"
  cp usr/share/base-passwd/passwd.master etc/passwd; cp usr/share/base-passwd/group.master etc/group
  mount -t proc proc proc; mount --rbind /dev dev; ip link set lo up
  mount -t binfmt_misc none proc/sys/fs/binfmt_misc || { echo 'this test needs Linux 6.7 or later' >&2; exit 1; }
  printf ':arm64:%s:%s:F' '${AARCH64}' "$1" > proc/sys/fs/binfmt_misc/register`

function prepareRoot(): string {
  const root = `${rootOf('bookworm')}-arm64`
  const problem = buildRoot(
    root,
    `mmdebstrap --quiet --variant=extract --architectures=arm64 --include=${PACKAGES} bookworm "$0.new"`
  )
  if (problem !== false) throw new Error(problem)
  return root
}

/** Work on a Debian into which a package is unpacked. All its processes end afterwards. */
export async function onEmulatedDebian(debianPackage: string, work: (shell: Shell) => Promise<void>): Promise<void> {
  // That of Debian 13 is linked statically.
  const emulator = join(unpackPackages('trixie', ['qemu-user']), 'usr/bin/qemu-aarch64')
  const root = mkdtempSync(join(tmpdir(), 'hm-'))
  // The shell is the init of the namespaces, and ends with its input.
  const init = spawn('unshare', ['--user', '--mount', '--net', '--pid', '--fork', 'sh', '-c', 'echo; cat; exit'])
  const ended = once(init, 'exit')
  const enter = (...words: string[]): string =>
    runSystem(
      'nsenter',
      `--target=${init.pid}`,
      '--user',
      '--mount',
      '--net',
      `--pid=/proc/${init.pid}/ns/pid_for_children`,
      ...words
    )
  try {
    await once(init.stdout, 'readable')
    for (const map of ['uid_map', 'gid_map']) writeFileSync(`/proc/${init.pid}/${map}`, '0 0 65536')
    runSystem('cp', '-a', `${prepareRoot()}/.`, root)
    runSystem('dpkg-deb', '--extract', debianPackage, root)
    enter('sh', '-ec', PREPARE, root, emulator)
    await work(line => enter('chroot', root, 'env', '-i', 'PATH=/usr/bin:/bin', 'HOME=/root', 'sh', '-ec', line).trim())
  } finally {
    init.stdin.end()
    await ended
    rmSync(root, { recursive: true })
  }
}
