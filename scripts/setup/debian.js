/** The packages of Debian that tests use. Starts dpkg, apt and systemctl. */
// @ts-check
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { runProgram } from './program.js'

/** Guests boot any kernel in /boot. Containers have none. */
const KERNEL = `linux-image-cloud-${process.arch === 'x64' ? 'amd64' : process.arch}`

/** @param {string} text */
const words = text => text.trim().split(/\s+/)

/**
 * What `npm test` needs.
 *
 * - Run by roles: nginx with its modules and lua-cjson, openssh, runc, conmon, dnsmasq-base, wireguard, iproute2,
 *   nftables, mount, e2fsprogs and btrfs-progs (volumes), restic (backups), bzip2 (layers of images), openssl,
 *   tini (`init: true`), apparmor (the profile of containers).
 * - Other parties: pebble (a certificate authority), busybox-static (an application), buildah (its image), curl,
 *   util-linux-extra (fincore).
 */
export const QUICK_PACKAGES = words(`
  nginx libnginx-mod-http-lua libnginx-mod-stream lua-cjson openssh-client openssh-server runc conmon dnsmasq-base
  wireguard-go wireguard-tools iproute2 nftables mount e2fsprogs btrfs-progs restic bzip2 openssl tini apparmor
  pebble busybox-static buildah curl util-linux-extra
`)

/**
 * What `npm run test:long` needs.
 *
 * - Virtual machines: qemu, ovmf, genisoimage, and a kernel.
 * - Workloads: postgresql, mariadb, python3-django with gunicorn and haproxy, python3-grpcio, ruby-sinatra with puma,
 *   and their database drivers.
 * - Other parties: knot (a secondary name server), unbound (a resolver), prometheus, docker-registry.
 * - Clients and tools: ansible-core, skopeo, chromium, iputils-ping, knot-dnsutils, tcpdump, bind9-dnsutils and jq
 *   (examples of the manual), fish and zsh (completion scripts).
 * - Faults: xfsprogs (power cuts, full disks), faketime (wrong clocks), strace (failing syncs).
 * - Machines with systemd: mmdebstrap and systemd-container, for a Debian that is kept in node_modules/.cache.
 */
export const LONG_PACKAGES = [...QUICK_PACKAGES, KERNEL, ...words(`
  qemu-system-x86 qemu-utils ovmf genisoimage
  postgresql mariadb-server-core mariadb-client-core
  python3-django gunicorn haproxy python3-grpcio python3-psycopg2 ruby-sinatra ruby-sqlite3 puma
  knot unbound prometheus docker-registry
  ansible-core skopeo chromium iputils-ping knot-dnsutils tcpdump bind9-dnsutils jq fish zsh
  xfsprogs faketime strace
  mmdebstrap systemd-container
`)]

/** What `npm run test:machine` needs outside its machines. */
export const MACHINE_PACKAGES = words(`
  mmdebstrap debian-archive-keyring e2fsprogs mount qemu-system-x86 gcc libc6-dev iproute2 openssh-client
  busybox-static curl
`)

/** Installing the kernel would take half a minute and change how the machine boots; its files are enough. */
const UNPACK_KERNEL = `set -euo pipefail
  directory=$(mktemp -d) && trap 'rm --recursive "$directory"' EXIT && cd "$directory"
  apt-get download --quiet "$(apt-cache depends "$0" | sed -n 's/.*Depends: //p')"
  dpkg-deb --fsys-tarfile ./*.deb | tar --extract --directory=/ --keep-directory-symlink --wildcards ./boot '*/lib/modules'`

/** Debian starts these services, on ports that others can reach, when it installs their packages. */
const SERVICES = new Map([
  ['knot', 'knot'], ['nginx', 'nginx'], ['openssh-server', 'ssh'], ['prometheus', 'prometheus'], ['unbound', 'unbound'],
  ['haproxy', 'haproxy'], ['postgresql', 'postgresql'], ['docker-registry', 'docker-registry']
])

const INSTALL = ['apt-get', 'install', '--yes', '--no-install-recommends']

/**
 * @param {readonly string[]} wanted
 * @returns {string[]} those that are not installed; none on a system without dpkg, where each test says what it lacks
 */
export function missingPackages (wanted) {
  // biome-ignore lint/suspicious/noTemplateCurlyInString: these are fields of dpkg-query
  const format = '--showformat=${db:Status-Status} ${Package}\\n'
  const { stdout, error } = spawnSync('dpkg-query', ['--show', format, ...wanted], { encoding: 'utf8' })
  if (error !== undefined) return []
  const lines = stdout.split('\n')
  const hasKernel = existsSync('/boot') && readdirSync('/boot').some(name => name.startsWith('vmlinuz-'))
  return wanted.filter(name => name === KERNEL ? !hasKernel : !lines.includes(`installed ${name}`))
}

/** @param {readonly string[]} packages */
export const installLine = packages => `sudo apt-get update && sudo ${[...INSTALL, ...packages].join(' ')}`

/**
 * Install packages as root. Tests start the servers among them by themselves, so their services are turned off.
 *
 * @param {readonly string[]} packages
 * @returns {Promise<void>}
 */
export async function installPackages (packages) {
  console.error(`Installing packages of Debian for the tests: ${packages.join(' ')}`)
  const programs = packages.filter(name => name !== KERNEL)
  const install = async () => {
    const waitForLock = '--option=DPkg::Lock::Timeout=600'
    if (programs.length > 0)
      await runProgram([...INSTALL, '--quiet', waitForLock, ...programs], { DEBIAN_FRONTEND: 'noninteractive' })
    if (packages.includes(KERNEL)) await runProgram(['bash', '-c', UNPACK_KERNEL, KERNEL])
  }
  // A new machine has no lists of packages, or old ones.
  await install().catch(async () => {
    await runProgram(['apt-get', 'update', '--quiet'])
    await install()
  })
  const services = programs.flatMap(name => SERVICES.get(name) ?? [])
  const hasSystemd = existsSync('/run/systemd/system')
  if (hasSystemd && services.length > 0) await runProgram(['systemctl', 'disable', '--now', ...services])
}
