/** What a node's new tags, drain or removal take from its guests. Each line completes "this ...". Pure. */

import { replicaMounts, writtenFilesLoss, writtenMounts } from '@hivemind/contracts'
import type { Loss, Tags } from '@hivemind/role'
import { factName } from '../../shared/facts.ts'
import { declared, isGuest, isReplica, leavesFilesBehind } from '../../shared/vm.ts'
import { isGlobal, isReplaceable, isService } from '../cluster/replicas.ts'
import { matchesTags } from '../scheduler/feasibility.ts'
import type { PlacementView } from '../view.ts'
import { serviceTitle } from './moves.ts'

export function nodeLosses(
  { id, tags }: { readonly id: string; readonly tags: Tags | null },
  { hosts, vms }: PlacementView
): readonly string[] {
  const host = hosts.get(id)
  if (host === undefined) return []
  const others = [...hosts.values()].filter(one => one !== host)
  return [...vms.values()]
    .filter(vm => vm.parent === id && isGuest(vm))
    .map(declared)
    .flatMap(vm => {
      const title = `${serviceTitle(vm)} on ${host.name}`
      if (tags === null) return host.reachable && vm.replica !== undefined && isService(vm) ? `stops ${title}` : []
      if (!matchesTags(vm, host) || matchesTags(vm, { ...host, tags })) return []
      const fitsElsewhere = others.some(other => matchesTags(vm, other))
      // The last replica of a global service stays.
      if (isGlobal(vm) && fitsElsewhere) return `stops ${title}, because it needs ${vm.nodeTags}`
      const broken = `breaks the constraint ${vm.nodeTags} of ${title}`
      if (vm.replica === undefined) return broken
      if (!fitsElsewhere) return `${broken}; no other node meets it, so its next update or restart fails`
      return isReplaceable(vm) ? [] : `${broken}; its next update or restart fails until you move it`
    })
    .sort()
}

/**
 * The data outside volumes of the replicas that a drain replaces, or moves without their files. An unreachable node
 * saves such data when it returns, and its replicas are replaced whether it is drained or not.
 */
export function drainLosses(node: string, { hosts, vms, images }: PlacementView): readonly Loss[] {
  const host = hosts.get(node)
  if (host?.reachable !== true) return []
  return [...vms.values()]
    .filter(isReplica)
    .filter(vm => vm.parent === node && isService(vm) && (isReplaceable(vm) || leavesFilesBehind(vm)))
    .flatMap(vm => {
      const mounts = replicaMounts(vm, images.find(({ name }) => name === vm.image)?.volumes)
      const { application, service } = vm.replica
      const advice = `Copy the files first: hivemind app cp ${application} ${service}:PATH FOLDER.`
      const canHaveVolume = !isGlobal(vm) && !vm.replica.keepsNothing
      return writtenMounts(mounts, host.guests.get(factName(vm.id)) ?? {}).map(mount =>
        writtenFilesLoss(application, service, mount, canHaveVolume ? undefined : advice)
      )
    })
}

/** The files of removed replicas, which no drain moves. */
export function keptFilesLosses(node: string, { hosts }: PlacementView): readonly Loss[] {
  const { name: host, offer } = hosts.get(node) ?? {}
  return (offer?.keptFiles ?? []).map(name => ({
    kind: 'deletes',
    name,
    text: `gives up the files of removed replicas that ${host} keeps`,
    remedy: 'Copy what you need from the directory that the files-kept problem shows, and delete that directory.'
  }))
}
