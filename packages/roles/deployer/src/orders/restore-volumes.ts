/** Which volumes a restore of an application replaces, and with what. Pure. */
import {
  type Backup, chooseBackup, GUEST_KINDS, isStranded, partIn, type ReplacementDraft,
  type RestorePlan, replacedIn, restoredFields,type restoreRequest, type UndoTerms, undoDraft, volumeLike
} from '@hivemind/contracts'
import { notFound, type ResourceRow } from '@hivemind/role'
import { parseMoment } from '@hivemind/system'
import type * as z from 'zod'
import { someOf } from '../lists.ts'
import { diskReportOf } from '../rollout/resources/restores.ts'
import type { ServiceVersion } from '../state/applications.ts'
import { TAGS, volumeName, volumeResource } from '../state/names.ts'
import type { Snapshot } from '../state/snapshot.ts'

export type Request = z.output<typeof restoreRequest>
type Service = Pick<ServiceVersion, 'name' | 'spec'>

export interface NewVolume {
  readonly draft: ReplacementDraft
  readonly shown: RestorePlan['restore']['volumes'][number]
}

export interface Selection { readonly backup?: Backup | undefined, readonly volumes: readonly NewVolume[] }

export const ownVolumes = ({ spec }: Service): readonly string[] =>
  spec.volumes.filter(({ external }) => !external).map(({ name }) => name)

/** The volumes of one application, by their names in its file. */
export class AppVolumes {
  readonly names: readonly string[]
  readonly #app: string
  readonly #services: readonly Service[]
  readonly #cluster: Snapshot

  constructor (app: string, services: readonly Service[], snapshot: Snapshot) {
    this.names = [...new Set(services.flatMap(ownVolumes))]
    this.#app = app
    this.#services = services
    this.#cluster = snapshot
  }

  /** @throws for a volume that an admin has taken out of the application */
  #rowOf (name: string): ResourceRow | undefined {
    const row = this.#cluster.find(GUEST_KINDS.guest, volumeResource(this.#app, { name }))
    if (row === undefined || row.tags[TAGS.app] === this.#app) return row
    throw new Error(`${row.name} exists, and is not part of ${this.#app}. Nothing was changed`)
  }

  #find (given: readonly string[] = []): readonly string[] {
    return given.map(text => {
      const found = this.names.includes(text) ? text : this.names.find(name => volumeName(this.#app, name) === text)
      if (found !== undefined) return found
      throw notFound(`${this.#app} has no volume "${text}"; its volumes are: ${someOf(this.names) || 'none'}`)
    })
  }

  /** Whether a volume is gone, or is on a node that does not answer. */
  isLost (name: string): boolean {
    const row = this.#rowOf(name)
    return row === undefined || isStranded(row, node => this.#cluster.isReachable(node))
  }

  /** A copy gets all volumes, and those that are not restored are empty. */
  fromBackup ({ volumes, empty, record, at = record, as }: Request, now: number): Selection {
    const [named, emptied] = [this.#find(volumes), this.#find(empty)]
    const wanted = (named.length > 0 ? named : this.names).filter(name => !emptied.includes(name))
    const names = wanted.map(name => volumeName(this.#app, name))
    const query = { subject: `app/${this.#app}`, names, at, atMs: parseMoment(at ?? '', now), now }
    const backup =
      wanted.length === 0 && emptied.length > 0 ? undefined : chooseBackup(query, this.#cluster.view.resources)
    const restored = wanted.filter(name => partIn(backup, volumeName(this.#app, name)) !== undefined)
    const absent = named.find(name => wanted.includes(name) && !restored.includes(name))
    if (absent !== undefined) throw notFound(`the backup ${backup?.name} lacks the volume ${absent}; restore that by itself`)
    const chosen = this.names.filter(name => as !== undefined || restored.includes(name) || emptied.includes(name))
    return {
      backup,
      volumes: chosen.map(name => this.#newVolume(name, restored.includes(name) ? backup : undefined, as))
    }
  }

  #newVolume (name: string, backup: Backup | undefined, copy: string | undefined): NewVolume {
    const part = partIn(backup, volumeName(this.#app, name))
    const specs = this.#services.filter(one => ownVolumes(one).includes(name)).map(({ spec }) => spec)
    const sizes = specs.flatMap(({ volumes }) => volumes).map(one => one.name === name ? one.sizeMiB ?? 0 : 0)
    const definition = {
      ...volumeLike(this.#rowOf(name), Math.max(part?.sizeMiB ?? 0, ...sizes)),
      ...backup && part && restoredFields(backup, part),
      ...copy !== undefined && { backup: undefined, standbySeconds: undefined },
      // The volume must get a node on which its replicas, which may not exist yet, can run.
      nodeTags: specs.map(({ container }) => container.nodeTags).find(Boolean)
    }
    const app = copy ?? this.#app
    return {
      draft: { name: volumeResource(app, { name }), tags: { [TAGS.app]: app }, definition },
      shown:
        part === undefined ? { name, from: 'nothing' } : { name, from: 'backup', files: part.files, bytes: part.bytes }
    }
  }

  /** For `--undo`: go back to the disks that a restore has replaced, by default those of the last restore. */
  fromKeptDisks ({ volumes }: Request, terms: Omit<UndoTerms, 'keepersOf'>): Selection {
    const named = this.#find(volumes)
    const all = this.names.flatMap(name => {
      const row = this.#rowOf(name)
      return row === undefined ? [] : [{ name, row, replaced: replacedIn(row) }]
    })
    const lastAt = Math.max(...all.map(({ replaced }) => replaced?.at ?? 0))
    const chosen = all.filter(({ name, replaced }) =>
      named.length > 0 ? named.includes(name) : replaced?.at === lastAt && replaced.last !== undefined)
    if (chosen.length === 0) throw notFound(`no restore has replaced data of ${this.#app}`)
    const keepersOf = (id: string): string[] => this.#cluster.view.members.map(member => member.id)
      .filter(parent => diskReportOf({ id, parent }, this.#cluster)?.kept !== undefined)
    return {
      volumes: chosen.map(({ name, row }) =>
        ({ draft: undoDraft(row, volumeLike(row), { ...terms, keepersOf }), shown: { name, from: 'kept disk' } }))
    }
  }
}
