/** The packages of Debian that tests use. Starts dpkg-query and `install-packages.sh`. */
// @ts-check
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runProgram } from './program.js'

/** Guests boot any kernel in /boot. Containers have none. */
const KERNEL = `linux-image-cloud-${process.arch === 'x64' ? 'amd64' : process.arch}`

/** @param {string} text */
const words = text => text.trim().split(/\s+/)

/**
 * What `npm test` needs.
 *
 * - Run by roles: nginx with its modules and lua-cjson, openssh, runc, conmon, dnsmasq-base, wireguard, iproute2,
 *   nftables, mount, e2fsprogs and btrfs-progs (volumes), restic (backups), bzip2 and xz-utils (layers of images),
 *   openssl, tini (`init: true`), apparmor (the profile of containers).
 * - Other parties: pebble (a certificate authority), busybox-static (an application), buildah (its image), curl,
 *   util-linux-extra (fincore), knot (a secondary name server), tinyproxy.
 */
export const QUICK_PACKAGES = words(`
  nginx libnginx-mod-http-lua libnginx-mod-stream lua-cjson openssh-client openssh-server runc conmon dnsmasq-base
  wireguard-go wireguard-tools iproute2 nftables mount e2fsprogs btrfs-progs restic bzip2 xz-utils openssl tini apparmor
  pebble busybox-static buildah curl util-linux-extra knot tinyproxy-bin
`)

/**
 * What `npm run test:long` needs.
 *
 * - Virtual machines: qemu, ovmf, genisoimage, and a kernel.
 * - Workloads: postgresql, mariadb, python3-django with gunicorn and haproxy, python3-grpcio, ruby-sinatra with puma,
 *   and their database drivers.
 * - Other parties: unbound (a resolver), pgbouncer (a connection pooler), prometheus, docker-registry.
 * - Clients and tools: ansible-core, skopeo, chromium, iputils-ping, knot-dnsutils, tcpdump, bind9-dnsutils and jq
 *   (examples of the manual), fish and zsh (completion scripts), rsync, acl and attr (exact copies).
 * - Faults: xfsprogs (power cuts, full disks), faketime and gcc (wrong clocks), strace (failing syncs).
 * - Machines with systemd: mmdebstrap and systemd-container, for a Debian that is kept in node_modules/.cache.
 */
export const LONG_PACKAGES = [
  ...QUICK_PACKAGES,
  KERNEL,
  ...words(`
  qemu-system-x86 qemu-utils ovmf genisoimage
  postgresql pgbouncer mariadb-server-core mariadb-client-core
  python3-django gunicorn haproxy python3-grpcio python3-psycopg2 ruby-sinatra ruby-sqlite3 puma
  unbound prometheus docker-registry
  ansible-core skopeo chromium iputils-ping knot-dnsutils tcpdump bind9-dnsutils jq fish zsh rsync acl attr
  xfsprogs faketime gcc libc6-dev strace
  mmdebstrap systemd-container
`)
]

/** What `npm run test:machine` needs outside its machines. */
export const MACHINE_PACKAGES = words(`
  mmdebstrap debian-archive-keyring e2fsprogs mount qemu-system-x86 gcc libc6-dev iproute2 openssh-client
  busybox-static curl
`)

const INSTALLER = fileURLToPath(new URL('install-packages.sh', import.meta.url))

/**
 * A package is not missing if an installed one provides it, as Docker's `containerd.io` provides `runc`.
 *
 * @param {readonly string[]} wanted
 * @returns {string[]} those that are missing; none on a system without dpkg, where each test says what it lacks
 */
export function missingPackages(wanted) {
  // biome-ignore lint/suspicious/noTemplateCurlyInString: these are fields of dpkg-query
  const format = '--showformat=${db:Status-Status} ${Package} ${Provides}\\n'
  const { stdout, error } = spawnSync('dpkg-query', ['--show', format], { encoding: 'utf8', maxBuffer: Infinity })
  if (error !== undefined) return []
  const installed = stdout.split('\n').filter(line => line.startsWith('installed '))
  const names = new Set(installed.flatMap(line => line.split(/[ ,]/)))
  const hasKernel = existsSync('/boot') && readdirSync('/boot').some(name => name.startsWith('vmlinuz-'))
  return wanted.filter(name => (name === KERNEL ? !hasKernel : !names.has(name)))
}

/** @param {readonly string[]} packages */
export const installLine = packages => `sudo bash ${relative('.', INSTALLER)} ${packages.join(' ')}`

/**
 * Install packages as root.
 *
 * @param {readonly string[]} packages
 * @returns {Promise<void>}
 */
export async function installPackages(packages) {
  console.error(`Installing packages of Debian for the tests: ${packages.join(' ')}`)
  await runProgram(['bash', INSTALLER, ...packages])
}
