/**
 * Decides which volume a key of a Compose file means, and refuses a release that would put a new, empty volume where a
 * service has its data today. Pure.
 */

import { GUEST_KINDS, hasDisks, lifeOf, type Safeguards, wasEverPlaced } from '@hivemind/contracts'
import { hivemind, shellLine } from '@hivemind/role'
import { listed, someOf } from '../lists.ts'
import { type NamedSpec, ownValue, predecessorsOf } from '../state/applications.ts'
import { TAGS, volumeName, volumeResource } from '../state/names.ts'
import { volumesOf } from '../state/preview-volumes.ts'
import type { Snapshot } from '../state/snapshot.ts'
import { ownMountsOf } from './protection.ts'

type Aliases = Safeguards['volumeAliases']
type Choices = Pick<Safeguards, 'volumeAliases' | 'empty'>
type Mount = NamedSpec['spec']['volumes'][number]

export class VolumeIdentity {
  readonly #app: string
  readonly #present: readonly NamedSpec[]
  readonly #mounted: ReadonlySet<string>
  readonly #snapshot: Snapshot

  /** @param present - the services of the releases that run */
  constructor(app: string, present: readonly NamedSpec[], snapshot: Snapshot) {
    this.#app = app
    this.#present = present
    this.#mounted = new Set(ownMountsOf(present).map(({ name }) => name))
    this.#snapshot = snapshot
  }

  /** A volume that a release mounts counts also before it is created, and after it was lost. */
  #exists(name: string): boolean {
    const row = this.#snapshot.find(GUEST_KINDS.guest, volumeResource(this.#app, { name }))
    return this.#mounted.has(name) || row?.tags[TAGS.app] === this.#app
  }

  /** A key that has a volume keeps it, because releases up to 0.1.3 ignored `name`, and the data is there now. */
  #volumeOf(key: string, aliases: Aliases): string {
    const other = ownValue(aliases, key)
    return other !== undefined && !this.#exists(key) && this.#exists(other) ? other : key
  }

  /** Replace the keys in the mounts of a service by the volumes that they mean. */
  resolve<Service extends NamedSpec>(service: Service, aliases: Aliases): Service {
    const volumes = service.spec.volumes.map(one =>
      one.external ? one : { ...one, name: this.#volumeOf(one.name, aliases) }
    )
    return { ...service, spec: { ...service.spec, volumes } }
  }

  refusals(wanted: readonly NamedSpec[], choices: Choices = { volumeAliases: {}, empty: [] }): string[] {
    const staying = new Set(wanted.flatMap(({ spec }) => spec.volumes).map(one => volumeResource(this.#app, one)))
    return wanted.flatMap(service => {
      // If the volume of a removed service stays in use, then its data has not been forgotten.
      const before = predecessorsOf(service.name, this.#present, wanted).flatMap(({ name, spec }) =>
        spec.volumes.filter(one => name === service.name || !staying.has(volumeResource(this.#app, one)))
      )
      return ownMountsOf([service])
        .filter(({ name }) => !this.#mounted.has(name))
        .flatMap(({ name, path }) => {
          const old = before.find(one => one.path === path)
          const problem = old === undefined ? null : this.#replacementProblem(old, name, choices)
          return problem === null ? [] : `service ${service.name}: ${path} has the volume ${problem}`
        })
    })
  }

  #replacementProblem(old: Mount, key: string, { volumeAliases, empty }: Choices): string | null {
    const used = this.#nameOf(old)
    const next = volumeName(this.#app, key)
    if (this.#exists(key)) {
      // The file asks to keep the data, but an earlier release, since undone, has given the key a volume.
      if (ownValue(volumeAliases, key) !== old.name) return null
      return (
        `${used}, and would get ${next}, which the key ${key} used before. ` +
        `To keep ${used}, choose a new key. To change to ${next}, remove "name"`
      )
    }
    if (empty.some(one => this.#means(one, key))) return null
    const keys = `"name: ${used}"${old.external ? ' and "external: true"' : ''}`
    return (
      `${used}, and would get the new, empty volume ${next}. To keep the data, mount a volume there that has ` +
      `${keys} under "volumes:". To start without it: ${shellLine(hivemind`apply --empty ${key}`)}`
    )
  }

  /** The volumes of these services that would start empty, and that `--empty` does not name. */
  unconfirmedKeys(services: readonly NamedSpec[], empty: Choices['empty'] = []): Record<'added' | 'wiped', string[]> {
    const keys = [...new Set(ownMountsOf(services).map(({ name }) => name))].filter(
      key => !empty.some(one => this.#means(one, key))
    )
    return { added: keys.filter(key => !this.#exists(key)), wiped: keys.filter(key => this.#isWiped(key)) }
  }

  #isWiped(name: string): boolean {
    const row = this.#snapshot.find(GUEST_KINDS.guest, volumeResource(this.#app, { name }))
    return row !== undefined && wasEverPlaced(lifeOf(row)) && !hasDisks(lifeOf(row))
  }

  /** The paths of a removed application or service are not on record, so a new service's key may be a renamed one. */
  unusedRefusals(wanted: readonly NamedSpec[], empty: Choices['empty'] = []): string[] {
    const newcomers = wanted.filter(({ name }) => this.#present.every(one => one.name !== name))
    const { added } = this.unconfirmedKeys(newcomers, empty)
    const prefix = volumeResource(this.#app, { name: '' })
    const used = new Set(
      [...this.#present, ...wanted].flatMap(({ spec }) => spec.volumes).map(one => volumeResource(this.#app, one))
    )
    const unused = volumesOf(this.#app, this.#snapshot)
      .filter(row => wasEverPlaced(lifeOf(row)))
      .flatMap(({ name }) => (name.startsWith(prefix) && !used.has(name) ? name.slice(prefix.length) : []))
    if (added.length === 0 || unused.length === 0) return []
    return [
      `new volumes would start empty (${someOf(added)}), while earlier volumes of ${this.#app} have data and are ` +
        `not used. To use that data, apply the file with the earlier key: ${someOf(unused)}. To start without it: ` +
        `hivemind apply ${added.map(key => `--empty ${key}`).join(' ')}`
    ]
  }

  #nameOf({ name, external }: Mount): string {
    return external ? name : volumeName(this.#app, name)
  }

  notes(wanted: readonly NamedSpec[], { volumeAliases: aliases, empty }: Choices): string[] {
    const { kept = [], ignored = [] } = Object.groupBy(Object.keys(aliases), key =>
      this.#volumeOf(key, aliases) === key ? 'ignored' : 'kept'
    )
    const described = (key: string): string => `${key} (${volumeName(this.#app, this.#volumeOf(key, aliases))})`
    const added = ownMountsOf(wanted).filter(({ name }) => !this.#exists(name) || this.#isWiped(name))
    return [
      ...listed('these keys keep the volume given in their "name"', kept.map(described)),
      ...listed(
        '"name" is ignored for these keys, which already have a volume or refer to one that does not exist',
        ignored.map(described)
      ),
      ...listed(
        '--empty has no effect on these, which are not new volumes',
        empty.filter(one => !added.some(({ name }) => this.#means(one, name)))
      )
    ]
  }

  /** `--empty` takes a volume as the file names it, or as `volume list` does. */
  #means(typed: string, key: string): boolean {
    return typed === key || typed === volumeName(this.#app, key)
  }
}
