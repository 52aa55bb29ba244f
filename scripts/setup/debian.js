/** The packages of Debian that tests use. Starts dpkg, apt and systemctl. */
// @ts-check
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { runProgram } from './program.js'

/**
 * - Run by roles: nginx with its modules and lua-cjson, openssh, qemu, ovmf, genisoimage, runc, conmon, dnsmasq-base,
 *   wireguard, bzip2 (layers of images).
 * - Workloads: busybox-static (guests), postgresql, python3-django with gunicorn and haproxy, python3-grpcio.
 * - Other parties: pebble (a certificate authority), knot (a secondary name server), unbound (a resolver), prometheus,
 *   docker-registry.
 * - Clients and tools: ansible-core, buildah, skopeo, chromium, curl, iputils-ping, knot-dnsutils, openssl, tcpdump,
 *   bind9-dnsutils and jq (examples of the manual), fish and zsh (completion scripts).
 * - Faults: iproute2 and nftables (partitions), mount, e2fsprogs, xfsprogs and btrfs-progs (power cuts, full disks),
 *   faketime (wrong clocks), strace (failing syncs).
 * - `npm run test:system`: debootstrap and systemd-container, for a Debian that is kept in node_modules/.cache.
 */
const PACKAGES = `
  ansible-core btrfs-progs busybox-static conmon curl debootstrap dnsmasq-base e2fsprogs faketime fish genisoimage iproute2
  buildah bzip2 chromium docker-registry skopeo
  gunicorn haproxy postgresql python3-django
  iputils-ping knot knot-dnsutils libnginx-mod-http-lua libnginx-mod-stream lua-cjson mount nftables nginx
  openssh-client openssh-server openssl pebble prometheus python3-grpcio qemu-system-x86 qemu-utils runc strace
  ovmf systemd-container unbound xfsprogs zsh
  bind9-dnsutils jq tcpdump wireguard-go wireguard-tools
`.trim().split(/\s+/)

/** Guests boot any kernel in /boot. Containers have none. */
const KERNEL = `linux-image-cloud-${process.arch === 'x64' ? 'amd64' : process.arch}`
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
 * @param {readonly string[]} [wanted]
 * @returns {string[]} those that are not installed; none on a system without dpkg, where each test says what it lacks
 */
export function missingPackages (wanted = PACKAGES) {
  // biome-ignore lint/suspicious/noTemplateCurlyInString: these are fields of dpkg-query
  const format = '--showformat=${db:Status-Status} ${Package}\\n'
  const { stdout, error } = spawnSync('dpkg-query', ['--show', format, ...wanted], { encoding: 'utf8' })
  if (error !== undefined) return []
  const lines = stdout.split('\n')
  const hasKernel = existsSync('/boot') && readdirSync('/boot').some(name => name.startsWith('vmlinuz-'))
  return [...wanted.filter(name => !lines.includes(`installed ${name}`)), ...hasKernel ? [] : [KERNEL]]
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
