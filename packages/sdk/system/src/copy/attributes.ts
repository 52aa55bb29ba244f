/**
 * Finds the ACLs and extended attributes that a copy drops. Node cannot read them, so koffi calls the C library.
 * Source: listxattr(2), acl(5), and include/uapi/linux/posix_acl_xattr.h of Linux.
 */
import { getSystemErrorName } from 'node:util'

const ACCESS_ACL = 'system.posix_acl_access'
const DESCRIPTIONS = new Map([
  [ACCESS_ACL, 'ACL'],
  ['system.posix_acl_default', 'default ACL']
])
/** With SELinux every file has this label, which means something only on its own machine. */
const LABEL = 'security.selinux'
/** The kernel's limit for a list of names, and for a value. */
const BYTES_MAX = 65_536
const ACL = { headerBytes: 4, entryBytes: 8, namedUser: 0x02, owningGroup: 0x04, namedGroup: 0x08 } as const

export interface Attributes {
  /** In words for the user. */
  readonly names: readonly string[]
  readonly acl?: Buffer | undefined
}

/** It follows a link. */
export type AttributeReader = (path: string | Buffer) => Attributes

/**
 * The permissions that give nobody more than an ACL did. Beside an ACL, the bits of the group are only an upper limit
 * for all its entries. An entry may also take rights away: a named user falls back to those of the group or of others,
 * and a named group to those of others.
 */
export function modeWithoutAcl(mode: number, acl: Buffer): number {
  const mask = (mode >> 3) & 7
  let group = mask
  let others = mode & 7
  for (let at = ACL.headerBytes; at + ACL.entryBytes <= acl.length; at += ACL.entryBytes) {
    const tag = acl.readUInt16LE(at)
    const rights = acl.readUInt16LE(at + 2) & mask
    if (tag === ACL.owningGroup || tag === ACL.namedUser) group &= rights
    if (tag === ACL.namedGroup || tag === ACL.namedUser) others &= rights
  }
  return (mode & ~0o77) | (group << 3) | others
}

/** The ACLs of macOS do not change the permission bits, and are not read. @throws if koffi cannot be loaded */
export async function loadAttributeReader(): Promise<AttributeReader> {
  if (process.platform !== 'linux') return () => ({ names: [] })
  const { default: koffi } = await import('koffi').catch((error: Error) => {
    throw new Error(`--archive needs the package koffi to read ACLs, so install hivemind again: ${error.message}`)
  })
  const library = koffi.load(null)
  const list = library.func('long listxattr(const void *path, void *names, size_t size)')
  const get = library.func('long getxattr(const void *path, const char *name, void *value, size_t size)')
  const buffer = Buffer.alloc(BYTES_MAX)

  const resultOf = (length: number): Buffer => {
    if (length >= 0) return Buffer.from(buffer.subarray(0, length))
    const errno = -koffi.errno()
    const code = getSystemErrorName(errno)
    if (code === 'ENOTSUP' || code === 'ENODATA') return Buffer.alloc(0)
    throw Object.assign(new Error(code), { errno, code })
  }
  return given => {
    const path = Buffer.concat([Buffer.from(given), Buffer.of(0)])
    const names = resultOf(list(path, buffer, BYTES_MAX))
      .toString()
      .split('\0')
      .filter(name => name !== '' && name !== LABEL)
      .sort()
    const acl = names.includes(ACCESS_ACL) ? resultOf(get(path, ACCESS_ACL, buffer, BYTES_MAX)) : undefined
    return { names: names.map(name => DESCRIPTIONS.get(name) ?? `attribute ${name}`), acl }
  }
}
