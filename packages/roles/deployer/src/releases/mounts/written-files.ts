/**
 * Decides what a new release does with the data that replicas have written outside their volumes. A new volume at that
 * path is filled from one replica. Any other such data is lost, unless the file now calls it scratch. Pure.
 */
import {
  type DiscardedFiles,
  GUEST_KINDS,
  hasDisks,
  isScratchPath,
  lifeOf,
  mountToFillFrom,
  type ServiceSpec,
  volumeAdvice,
  volumeNameAt,
  writtenFilesLoss
} from '@hivemind/contracts'
import type { Loss } from '@hivemind/role'
import type { Release } from '../../kinds.ts'
import { type Application, servicesOf } from '../../state/applications.ts'
import { sha256, volumeName, volumeResource } from '../../state/names.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import { supportsKeptWrites } from '../../stored.ts'
import { type Writer, writersOf } from '../../written-files/writers.ts'
import type { DraftedService } from '../draft.ts'

/** `discards` must fit into the release and each new replica. Files that it has no room for are saved after all. */
const DISCARDS_BYTES_MAX = 512

type Volume = ServiceSpec['volumes'][number]
type Next = Pick<DraftedService, 'name' | 'spec' | 'keeps' | 'replicas'>

export class WrittenFiles {
  readonly #application: Application
  readonly #wanted: readonly Next[]
  readonly #snapshot: Snapshot
  /** The replicas that the release replaces, by service. */
  readonly #replaced: ReadonlyMap<string, readonly Writer[]>

  constructor(application: Application, wanted: readonly Next[], snapshot: Snapshot) {
    this.#application = application
    this.#wanted = wanted
    this.#snapshot = snapshot
    const replaced = writersOf(application, snapshot).filter(
      one => this.#nextOf(one.version.name)?.keeps !== one.version.number
    )
    this.#replaced = Map.groupBy(replaced, ({ version }) => version.name)
  }

  get #app(): string {
    return this.#application.row.name
  }

  #nextOf(service: string): Next | undefined {
    return this.#wanted.find(({ name }) => name === service)
  }

  /** The node of a volume that has a disk. */
  #nodeOf(volume: Pick<Volume, 'name' | 'external'>): string | undefined {
    const row = this.#snapshot.find(GUEST_KINDS.guest, volumeResource(this.#app, volume))
    return row !== undefined && hasDisks(lifeOf(row)) ? row.parent : undefined
  }

  /** Another service could start first, and create the volume on any node. */
  #otherUserOf(volume: Volume, service: string): string | undefined {
    return this.#wanted.find(({ name, spec }) => name !== service && spec.volumes.some(one => one.name === volume.name))
      ?.name
  }

  /** The replica that fills the new volumes of a service, and the paths of those volumes. */
  #fillOf(service: string): { readonly source: Writer; readonly paths: readonly string[] } | undefined {
    const next = this.#nextOf(service)
    if (next === undefined || next.spec.job || next.replicas === 0 || !supportsKeptWrites(this.#snapshot.view))
      return undefined
    const { volumes } = next.spec
    const served = servicesOf(this.#application, this.#application.app.serving).find(({ name }) => name === service)
    const mounts = served === undefined ? [] : this.#snapshot.mountsOf(served.spec)
    const files = (this.#replaced.get(service) ?? []).flatMap(({ written }) => written.filter(({ isFile }) => isFile))
    const paths = volumes
      .filter(one => files.every(({ path }) => path !== one.path))
      .filter(one => !one.readOnly && !one.external && this.#nodeOf(one) === undefined)
      .filter(one => this.#otherUserOf(one, service) === undefined && mountToFillFrom(mounts, one.path) !== undefined)
      .map(({ path }) => path)
    const weight = ({ written, replica }: Writer): number => 2 * written.length + Number(replica.isLive)
    const [source] = (this.#replaced.get(service) ?? [])
      .filter(({ version }) => version.revision === served?.revision)
      .filter(({ replica: { node } }) => node !== undefined && !this.#snapshot.isLeaving(node))
      .filter(({ replica: { row } }) => volumes.every(one => (this.#nodeOf(one) ?? row.parent) === row.parent))
      .sort((one, other) => weight(other) - weight(one))
    return source === undefined || paths.length === 0 ? undefined : { source, paths }
  }

  /** What the rollout has to know. @param asks - whether the order is refused unless it accepts `losses` */
  fieldsOfRelease(asks: boolean): Pick<Release, 'fills' | 'discards'> {
    if (!supportsKeptWrites(this.#snapshot.view)) return {}
    const fills: Record<string, string> = {}
    const discards: Record<string, DiscardedFiles> = {}
    for (const [service, writers] of this.#replaced) {
      const fill = this.#fillOf(service)
      if (fill !== undefined) fills[service] = fill.source.replica.row.name
      const replicas = writers.flatMap(({ replica, written }) => (written.length > 0 ? replica.row.id : []))
      if (fill !== undefined || !asks || replicas.length === 0) continue
      const files = { replicas, paths: [...new Set(writers.flatMap(({ written }) => written.map(({ path }) => path)))] }
      if (Buffer.byteLength(JSON.stringify({ ...discards, [service]: files })) <= DISCARDS_BYTES_MAX)
        discards[service] = files
    }
    return { ...(Object.keys(fills).length > 0 && { fills }), ...(Object.keys(discards).length > 0 && { discards }) }
  }

  losses(): Loss[] {
    return [...this.#replaced].flatMap(([service, writers]) => {
      const next = this.#nextOf(service)
      const fill = this.#fillOf(service)
      return writers.flatMap(writer =>
        writer.written
          .filter(({ path }) => !(writer === fill?.source && fill.paths.includes(path)))
          .filter(({ path }) => next === undefined || !isScratchPath(next.spec, path))
          .map(mount => writtenFilesLoss(this.#app, service, mount, this.#adviceFor(service, mount.path, writers)))
      )
    })
  }

  #adviceFor(service: string, path: string, writers: readonly Writer[]): string {
    const next = this.#nextOf(service)
    const copyOut = `copy the files first: hivemind app cp ${this.#app} ${service}:${path} FOLDER.`
    if (next === undefined) return `To keep ${path} of a service that is removed or renamed, ${copyOut}`
    if (next.spec.pool !== undefined || next.spec.runtime?.global || next.spec.job)
      return `No volume can be filled for ${service}, so ${copyOut}`
    if (!supportsKeptWrites(this.#snapshot.view))
      return `Run "hivemind upgrade finish" once all nodes are upgraded. ${volumeAdvice(service, path)}`
    if (writers.filter(({ written }) => written.some(one => one.path === path)).length > 1)
      return `A volume is filled from one replica, so first run: hivemind app scale ${this.#app} ${service}=1. ${volumeAdvice(service, path)}`
    const volume = next.spec.volumes.find(one => one.path === path)
    const other = volume && this.#otherUserOf(volume, service)
    const { name, external } = volume ?? { name: volumeNameAt(service, path, sha256), external: undefined }
    if (this.#nodeOf({ name, external }) !== undefined)
      return (
        `The volume ${external ? name : volumeName(this.#app, name)} exists, and may have newer data from a failed ` +
        `release. To use that data, mount it and accept this loss, but ${copyOut} Only a new volume is filled with the ` +
        `present files, so to use those instead, mount a volume with an unused name at ${path}.`
      )
    if (other !== undefined)
      return `A new volume is filled only if one service mounts it, so apply the file once without that volume in ${other}.`
    return volume === undefined ? volumeAdvice(service, path) : `The volume at ${path} cannot be filled, so ${copyOut}`
  }
}
