/** What an upgrade must keep. */

/** Commands that list what is stored, with the fields that must never change. */
export type Lists = Readonly<Record<string, readonly string[]>>

export const LISTS: Lists = {
  'secret list': ['name', 'version', 'roles'],
  'person list': ['name', 'permission'],
  'route list': ['name', 'to'],
  'certificate list': ['name', 'state', 'expires'],
  'user list': ['name', 'access', 'keys'],
  'fleet list': ['name', 'pool', 'state'],
  'vm list': ['name', 'state', 'address'],
  'image list': ['name', 'format', 'sha256'],
  'network list': ['name', 'subnet'],
  'app list': ['name', 'replicas'],
  'pool list': ['name']
}
/** Kinds whose resources no role changes by itself. */
export const KINDS = ['app', 'pool', 'route', 'user', 'image', 'network', 'certificate']
/** Secrets that a shipped role creates when it is upgraded. */
export const ADDED_SECRETS = ['placement.transfer-holders']
