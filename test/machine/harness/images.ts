/**
 * Disks and kernels of Debian, with what `setup` installs but without our package. They are built once, and kept in
 * `MACHINE_CACHE` or else in `node_modules/.cache`. Runs mmdebstrap and mkfs.ext4.
 */
import { createHash } from 'node:crypto'
import { join, resolve } from 'node:path'
import { APPLICATION_PACKAGES } from '../../../packages/sdk/installer/src/setup/plan.ts'
import { buildRoot, type Suite } from '../../rig/hosts/container.ts'

export interface Image {
  readonly disk: string
  /** The private key that sshd accepts for root. */
  readonly key: string
  /** The files of the disk, among them the kernels. */
  readonly root: string
}

export const ADDRESS = '10.0.0.1'

const CACHE = resolve(process.env['MACHINE_CACHE'] ?? join(import.meta.dirname, '../../../node_modules/.cache'))
const SYSTEM = ['systemd', 'systemd-sysv', 'udev', 'dbus', 'kmod', 'libatomic1', 'openssh-server', 'procps']

/** Installing a kernel would also build an initrd, which these do not need. */
const UNPACK_KERNELS = `cd /tmp; apt-get -qq update
  apt-get -qq download user-mode-linux $(apt-cache depends linux-image-cloud-amd64 | sed -n "s/.*Depends: //p")
  for deb in *.deb; do dpkg-deb --fsys-tarfile $deb | tar -xC / --keep-directory-symlink; done
  depmod $(ls /usr/lib/modules); ln -s /usr/lib/uml/modules/* /usr/lib/modules; ln -rs /boot/vmlinuz-* /vmlinuz
  rm -r *.deb /var/lib/apt/lists/*`

const CONFIGURE = `echo a > /etc/hostname; echo 127.0.0.1 localhost a > /etc/hosts; : > /etc/resolv.conf
  printf "[Match]\\nName=eth0 vec0\\n[Network]\\nAddress=${ADDRESS}/24\\nLinkLocalAddressing=no\\n" \\
    > /etc/systemd/network/lan.network
  rm /etc/dpkg/dpkg.cfg.d/99mmdebstrap; systemd-machine-id-setup
  systemctl enable systemd-networkd; systemctl disable nginx
  systemctl mask getty.target apt-daily.timer apt-daily-upgrade.timer e2scrub_reap ldconfig`

export function prepareImage(suite: Suite): Image {
  const packages = [...SYSTEM, ...APPLICATION_PACKAGES].sort().join(',')
  const root = cached(
    `${suite}-root`,
    `export TMPDIR=/tmp &&
    mmdebstrap --quiet --variant=minbase --dpkgopt=force-unsafe-io --include=${packages} ${suite} "$0.new" &&
    chroot "$0.new" sh -ec '${UNPACK_KERNELS}'`
  )
  const folder = cached(
    `${suite}-disk`,
    `mkdir -p "$0.new/mount" && cd "$0.new" &&
    mkfs.ext4 -q -E lazy_journal_init=1 -d '${root}' disk.img 38G && mount -o loop disk.img mount &&
    ssh-keygen -q -t ed25519 -N '' -f key && install -D key.pub mount/root/.ssh/authorized_keys &&
    chroot mount sh -ec '${CONFIGURE}' && umount mount`
  )
  return { disk: join(folder, 'disk.img'), key: join(folder, 'key'), root }
}

/** The folder is named after its script, so a changed script builds it again. */
function cached(name: string, script: string): string {
  const folder = join(
    CACHE,
    `hivemind-machine-${name}-${createHash('sha256').update(script).digest('hex').slice(0, 8)}`
  )
  const problem = buildRoot(folder, script)
  if (problem !== false) throw new Error(problem)
  return folder
}
