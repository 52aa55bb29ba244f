/** Drafts of the guests that a restore or a promotion creates in place of existing guests. Pure. */
import { isFirstInstallation, isStranded, type ReplacementDraft } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { declared, definedFields, type Vm } from '../../shared/vm.ts'
import { volumeNameOf } from '../../shared/volume.ts'
import { storedCards } from '../addresses.ts'
import { rowNamed } from '../cluster/lookup.ts'
import { isReachable } from '../cluster/nodes.ts'
import { mountedBy, usersOf } from '../cluster/replacement-sets.ts'
import type { PlacementView } from '../view.ts'

/** The fields that a replacement inherits from the guest that it replaces. */
export const guestLike = (vm: Vm): ResourceRow['definition'] => ({
  ...definedFields(vm),
  wanted: vm.wanted,
  run: vm.run,
  commonProcessor: declared(vm).commonProcessor,
  networks: storedCards(vm)
})

/** A container with the same definition and a newly installed disk. */
export const freshContainer = (vm: Vm): ReplacementDraft => ({
  name: vm.name,
  tags: vm.tags,
  definition: { ...guestLike(vm), imported: isFirstInstallation(vm) ? vm.imported : undefined }
})

/**
 * A container on an unreachable node cannot move to its restored volumes, so it is installed afresh beside them.
 *
 * @throws if the container also needs a volume on such a node that is not being restored
 */
export function strandedContainers(names: ReadonlySet<string>, view: PlacementView): readonly ReplacementDraft[] {
  const isAway = (name: string): boolean =>
    !names.has(name) && isStranded(rowNamed(name, view), node => isReachable(node, view))
  return usersOf(names, view)
    .filter(({ name }) => !names.has(name))
    .flatMap(vm => {
      const other = mountedBy(vm).find(isAway)
      if (other !== undefined) {
        throw new Error(
          `${vm.name} also needs the volume ${volumeNameOf({ name: other })}, whose node is unavailable. ` +
            'Restore it in the same command, or name it with --empty. Nothing was changed'
        )
      }
      return vm.type === 'container' && isAway(vm.name) ? [freshContainer(vm)] : []
    })
}
