/** What the role needs while nodes of earlier releases are members. */
import type { RoleState } from '@hivemind/role'
import type { Service } from './service.ts'

/** A capability. Release 0.1.6 takes an instance with an ID for a guest, and cannot read a file that has one. */
export const INSTANCE_IDS = 'host.instance-ids/1'

export interface View {
  readonly supportsIds: boolean
}

/**
 * Voters report a lost service only if its facts have this mark. `upgrade run` stops at a new critical problem, so a
 * service that was down all along gets the mark only when the upgrade is finished.
 */
export const registeredMark = ({ id }: Service, { supportsIds }: View): { readonly registered?: true } =>
  supportsIds || id !== undefined ? { registered: true } : {}

export const selectView = ({ capabilities = [] }: RoleState): View => ({
  supportsIds: capabilities.includes(INSTANCE_IDS)
})

export const IDS_PENDING =
  'an instance cannot have an ID until the upgrade is finished; upgrade all nodes, and run: hivemind upgrade finish'
