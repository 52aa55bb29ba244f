/**
 * The kinds of replicas that `placement` tells apart, and the guards that protect replicas from `vm` commands. The
 * deployer creates, starts and removes replicas; `placement` gives them their nodes. Pure.
 */
import { isHostData, replicaMounts, type ServiceMount, tiesToNode } from '@hivemind/contracts'
import { isGuest, isJob, isQemuMachine, isReplica, type Vm } from '../../shared/vm.ts'
import type { PlacementView } from '../view.ts'
import { groupOf } from './groups.ts'

/** The paths of its node in which a replica has data. */
export const hostDataOf = (vm: Vm): readonly ServiceMount[] =>
  isReplica(vm) && vm.replica.rights?.hostPaths !== undefined ? replicaMounts(vm).filter(isHostData) : []

/** The host paths that keep a replica on its node. */
export const tiedPathsOf = (vm: Vm): readonly string[] =>
  hostDataOf(vm)
    .filter(tiesToNode)
    .map(({ source }) => source)

/** Whether a replica is part of a group, because it has volumes or shares a network namespace. */
export const isInGroup = ({ volumes = [], replica }: Vm): boolean =>
  volumes.length > 0 || replica?.runtime?.networkOf !== undefined

/**
 * Whether the deployer replaces a replica when its node is drained. A replica in a group moves instead, and one with
 * data in a host path stays.
 */
export const isReplaceable = (vm: Vm): boolean =>
  isReplica(vm) && !isInGroup(vm) && (isJob(vm) || tiedPathsOf(vm).length === 0)

/** Whether a replica belongs to a global service, which has one replica on every node. */
export const isGlobal = (vm: Vm): boolean => isReplica(vm) && vm.replica.runtime?.global === true

/** Whether a guest is meant to keep running, unlike a job or a stopped guest. */
export const isService = (vm: Vm): boolean => vm.wanted === 'running' && !isJob(vm)

/** QEMU moves a machine while it runs, and a replaceable replica serves until its successor does. */
export const stopsToMove = (vm: Vm): boolean => isGuest(vm) && isService(vm) && !isReplaceable(vm) && !isQemuMachine(vm)

/** Whether a job runs or is about to start. It must not move, because that would end it early. */
export const isPendingJob = (vm: Vm): boolean => isJob(vm) && (vm.wanted === 'running' || vm.run === 0)

/** @throws when a job has to move with that guest or volume */
export function expectNoPendingJob(vm: Vm, view: Pick<PlacementView, 'vms'>): void {
  const job = groupOf(vm, view).find(isPendingJob)
  if (job === undefined) return
  throw new Error(
    `the job ${job.name} would move with ${vm.name}, which ends it for good. Wait for it to finish. ` +
      'Nothing was changed'
  )
}

/** @throws for a replica */
export function expectNoReplica({ name, replica }: Vm): void {
  if (replica === undefined) return
  throw new Error(
    `${name} is a replica of the application ${replica.application}; change it with hivemind apply, or hivemind app ` +
      'restart, scale or remove. Nothing was changed'
  )
}
