/** Files of every kind, for tests that a volume keeps them as they are. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { GuestPlace } from '../../src/hypervisor/own-driver.ts'
import { volumeFile } from '../../src/hypervisor/volumes/driver.ts'

type Place = Pick<GuestPlace, 'disks' | 'directory'>

export const shell = (script: string, cwd: string): string =>
  execFileSync('sh', ['-ec', script], { cwd, encoding: 'latin1' })
export const debugfs = (guest: Place, ...commands: readonly string[]): string =>
  execFileSync('debugfs', ['-w', '-f', '-', volumeFile(guest)], {
    input: commands.join('\n'),
    encoding: 'latin1',
    stdio: 'pipe'
  })

const LONG = 'n'.repeat(200)
export const FILES = `mkdir -m 2770 db shared; chown 70:71 db; mkdir -m 1777 tmp; mkdir opaque
  echo row > db/table; chown 4000000000:71 db/table; chmod 4750 db/table; ln db/table same
  echo older > shared/older; echo text > "$(printf 'odd \\377\\n\\303\\244\\\\name')"
  truncate -s 20G ${LONG}; echo end >> ${LONG}; touch -d 2200-01-01 future; touch -d 1960-01-01 past
  ln -s /etc/passwd absolute; ln -s ../../.. up; chown -h 5:6 up; ln -s db/table relative
  mknod whiteout c 0 0; mknod null c 1 3; mkfifo pipe
  ln -s "$(printf 'odd\\377')" odd-link; ln ${LONG} shared/huge; touch rest.tar empty ./-n '*'; ln empty db/empty
  truncate -s 1M "$(printf 'holes\\376')"; echo end | tee -a holes* > /dev/null; chown 70:71 .; chmod 750 .`
export const LISTING = `find . -printf '%p %y %m %U:%G %n %T@ %l\\n' | sort
  find . -type f -size -1000 -exec sha256sum {} + | sort; stat -c '%t:%T' whiteout null
  stat -c %s ${LONG}; cksum holes*; tail -c 4 ${LONG}`

/** As setxattr(2) takes them: an ACL that names the user 1, and the capability to bind low ports. */
const ACL =
  '02000000' + '01000700ffffffff' + '0200060001000000' + '04000500ffffffff' + '10000700ffffffff' + '20000000ffffffff'
export const ATTRIBUTES = [
  ['db/table', 'user.checksum', '00ff0a3d'],
  ['db/table', 'security.capability', '0100000200040000'.padEnd(40, '0')],
  ['opaque', 'trusted.overlay.opaque', '79'],
  ['shared', 'system.posix_acl_default', ACL],
  ['shared', 'system.posix_acl_access', ACL]
] as const

/** The volume has ext4 with `FILES`, and is not mounted. */
export function addAttributes(place: Place): void {
  debugfs(
    place,
    ...ATTRIBUTES.map(([path, name, hex]) => {
      writeFileSync(join(place.directory, name), Buffer.from(hex, 'hex'))
      return `ea_set -f ${join(place.directory, name)} data/${path} ${name}`
    })
  )
}

/** All that must stay of `FILES` in a directory, with their attributes and holes, in any file system. */
export const describeFiles = (directory: string): string =>
  shell(
    `export LC_ALL=C; ${LISTING}
  find . -type f -size +1000 -printf '%p %b\\n' | awk '{ print $1, $2 < 100 ? "sparse" : "dense" }' | sort
  for path in db/table opaque shared shared/older shared/huge; do
    tar -cS --xattrs --xattrs-include='*' --no-recursion $path | grep -ao 'SCHILY.xattr.*' | sort
  done`,
    directory
  ).replace(/ d (\d+ \S+) \d+ /g, ' d $1 ') // btrfs does not count the links of directories.
