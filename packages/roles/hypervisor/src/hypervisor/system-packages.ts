/** Debian's packages for virtual machines, containers, networks and backups. Without some, the rest still works. */
import { ARCHITECTURES } from './drivers/qemu/command-line.ts'

export const SYSTEM_PACKAGES = {
  // Debian installs the QEMU of a machine's own architecture under this name.
  'qemu-kvm': ARCHITECTURES[process.arch]?.program ?? 'qemu-system-x86_64', 'qemu-utils': 'qemu-img',
  genisoimage: 'genisoimage', e2fsprogs: 'mkfs.ext4', runc: 'runc', conmon: 'conmon', iproute2: 'ip', nftables: 'nft',
  'dnsmasq-base': 'dnsmasq', 'wireguard-tools': 'wg', tini: 'tini-static', 'btrfs-progs': 'btrfs', restic: 'restic'
} as const
