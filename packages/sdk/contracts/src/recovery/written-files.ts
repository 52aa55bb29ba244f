/**
 * The data that a replica has written outside its volumes: into a copy of project files, or at a `VOLUME` of its image.
 * The deployer, `placement` and the replica's node agree here on what it is, and on how it can be kept. Pure.
 */
import type { Loss } from '@hivemind/role'
import { isAtOrBelow } from '../guests/guest-programs.ts'
import { isReplicaData, type ServiceMount } from '../guests/mounts.ts'
import type { ObservedReplica } from '../guests/replica-status.ts'

export type WriteReport = Pick<ObservedReplica, 'writtenCopies' | 'singleFiles' | 'writtenVolumes'>

export interface WrittenMount extends ServiceMount {
  /** Whether it is the copy of a single file, with which no volume can be filled. */
  readonly isFile: boolean
}

/** Mounts are reported by their index among those of their kind, because long paths would not fit into a fact. */
const indexOf = (mount: ServiceMount, mounts: readonly ServiceMount[]): number =>
  mounts.filter(({ kind }) => kind === mount.kind).indexOf(mount)

/**
 * What a node publishes about a replica.
 *
 * @param written - the paths of those mounts in which it has found data
 * @param files - those of them that are no folder
 */
export function reportWrites(
  mounts: readonly ServiceMount[],
  written: readonly string[],
  files: readonly string[]
): WriteReport {
  const { copy = [], 'image-volume': volumes } = Object.groupBy(mounts.filter(isReplicaData), ({ kind }) => kind)
  const indexesOf = (some: readonly ServiceMount[], paths: readonly string[]): number[] =>
    some.filter(({ path }) => paths.includes(path)).map(one => indexOf(one, mounts))
  const writtenCopies = indexesOf(copy, written)
  const singleFiles = indexesOf(copy, files)
  return {
    ...(writtenCopies.length > 0 && { writtenCopies }),
    ...(singleFiles.length > 0 && { singleFiles }),
    ...(volumes && { writtenVolumes: indexesOf(volumes, written) })
  }
}

/** The mounts with data that would end with a replica. Release 0.1.8 does not examine `VOLUME`s, so they all count. */
export function writtenMounts(mounts: readonly ServiceMount[], report: WriteReport): WrittenMount[] {
  const { writtenCopies = [], singleFiles = [], writtenVolumes } = report
  return mounts
    .filter(isReplicaData)
    .filter(one => (one.kind === 'copy' ? writtenCopies : writtenVolumes)?.includes(indexOf(one, mounts)) ?? true)
    .map(one => ({ ...one, isFile: one.kind === 'copy' && singleFiles.includes(indexOf(one, mounts)) }))
}

/** The mount of an old replica from which a new volume at this path is filled. */
export function mountToFillFrom(mounts: readonly ServiceMount[], path: string): ServiceMount | undefined {
  const [innermost] = mounts
    .filter(one => isAtOrBelow(path, one.path))
    .sort((one, other) => other.path.length - one.path.length)
  return innermost !== undefined && isReplicaData(innermost) ? innermost : undefined
}

/** The name of a loss of the data that a service has at a path. */
export const pathLossName = (app: string, service: string, path: string): string => `${app}/${service}:${path}`

export const describeWrites = (service: string, { kind, path }: ServiceMount): string =>
  `what ${service} has written to ${path}, which is ${kind === 'copy' ? 'copied from the project and ' : ''}not in a volume`

export const SCRATCH_ADVICE = 'If such files need not be kept, give the mount "x-hivemind: { scratch: true }".'

export const volumeAdvice = (service: string, path: string): string =>
  `To keep ${path}, add "- ${path}" at the end of the "volumes:" of ${service}, and apply the file; ` +
  'the new volume is filled with the present files.'

const fileAdvice = (app: string, service: string, path: string): string =>
  `A volume cannot replace the single file ${path}, so copy it first: hivemind app cp ${app} ${service}:${path} FILE. ` +
  `Then let ${service} keep that file in a folder with a volume, accept this loss, and copy the file there.`

/** @param advice - how to keep the files of a folder */
export const writtenFilesLoss = (
  app: string,
  service: string,
  mount: WrittenMount,
  advice = volumeAdvice(service, mount.path)
): Loss => ({
  kind: 'deletes',
  name: pathLossName(app, service, mount.path),
  text: `deletes ${describeWrites(service, mount)}`,
  group: app,
  remedy: `${mount.isFile ? fileAdvice(app, service, mount.path) : advice} ${SCRATCH_ADVICE}`
})
