/** Whether the code that a role process has loaded can be used for the enabled role. */
import type { Role } from '@hivemind/control'
import { type FromRole, isCompatible, protocolProblem } from '@hivemind/role/protocol'

type Hello = FromRole & { readonly type: 'hello' }

/** @returns why it cannot, or null */
export function versionProblem ({ manifest, protocol }: Hello, role: Role): string | null {
  const mismatch = protocolProblem(protocol)
  if (mismatch !== null) return `HIVE_ROLE_VERSION: ${mismatch}`
  if (manifest.name === role.id && isCompatible(manifest.version, role.version)) return null
  const found = `${manifest.name} ${manifest.version}`
  return `HIVE_ROLE_VERSION: this node has ${found}, enabled is ${role.id} ${role.version}`
}
