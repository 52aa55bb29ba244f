/** A disk with Debian, cloud-init and sshd, as cloud images have them. It is built once, and kept in `node_modules`. */
import { existsSync, mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { run } from '@hivemind/system'

const CACHED = join(import.meta.dirname, '../../node_modules/.cache/hivemind-cloud-init.qcow2')
const PACKAGES = 'systemd-sysv,udev,dbus,cloud-init,netplan.io,openssh-server,linux-image-cloud-amd64,grub-pc-bin'
const BUILD_MS = 1_800_000

/** GRUB is in the first MiB of the disk, before its only partition of 1500 MiB. */
const BUILD = String.raw`set -eu
  work=$(mktemp -d) && cd "$work"
  trap 'cd /; rm -rf --one-file-system "$work"' EXIT
  mmdebstrap --quiet --variant=minbase --include=${PACKAGES} bookworm root
  rm root/etc/ssh/ssh_host_*
  echo '/dev/vda1 / ext4 defaults 0 1' > root/etc/fstab
  printf '%s\n' 'linux /vmlinuz root=/dev/vda1 console=ttyS0 quiet' 'initrd /initrd.img' boot > root/menu
  chroot root grub-mkimage -O i386-pc -p '(hd0,msdos1)/' -c /menu -o /core.img biosdisk part_msdos ext2 linux
  cat root/usr/lib/grub/i386-pc/boot.img root/core.img > disk.raw && truncate -s 1501M disk.raw
  { printf '\200\0\0\0\203\0\0\0\0\10\0\0\0\340\56\0'; head -c 48 /dev/zero; } |
    dd of=disk.raw bs=1 seek=446 conv=notrunc status=none
  mkfs.ext4 -qF -E offset=1048576,nodiscard -d root disk.raw 1500M
  qemu-img convert -O qcow2 disk.raw "$0.new" && mv "$0.new" "$0"`

/** Needs root, and the mirror of Debian. @returns its path */
export async function debianDisk(): Promise<string> {
  mkdirSync(dirname(CACHED), { recursive: true })
  if (!existsSync(CACHED)) await run('sh', ['-c', BUILD, CACHED], { timeoutMs: BUILD_MS })
  return CACHED
}
