/** How two versions of a service differ, in names that every operator may read. Pure. */
import { isDeepStrictEqual } from 'node:util'
import { formerlyRefused, type PrivatePart, type ServiceSpec, UNKNOWN_IMAGE } from '@hivemind/contracts'
import { ownValue, type Protection } from '../../applications.ts'

/** What a replica is made from. */
export interface Content {
  readonly spec: ServiceSpec
  /** SHA-256 by name, of those that exist. */
  readonly images: Readonly<Record<string, string>>
  /** Null if its secret cannot be read, as after a restore without the recovery key. */
  readonly private: PrivatePart | null
}

const NAMES_SHOWN = 8
/** Lists of a plan stay short, and its answer small. */
export const someOf = (names: readonly string[]): string =>
  names.slice(0, NAMES_SHOWN).join(', ') + (names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : '')

const differing = (one: Readonly<Record<string, unknown>>, other: Readonly<Record<string, unknown>>): string[] =>
  Object.keys({ ...one, ...other })
    .filter(name => !isDeepStrictEqual(ownValue(one, name), ownValue(other, name)))
    .sort()

/** Without images and runtime options, and without what makes no difference to a replica. */
function settingsOf (spec: ServiceSpec): Readonly<Record<string, unknown>> {
  const {
    container,
    image: _image,
    filesImage: _files,
    imageSource: _source,
    replicas: _replicas,
    runtime: _runtime,
    ...fields
  } = spec
  const volumes = spec.volumes.map(({ backup: _backup, standbySeconds: _seconds, ...volume }) => volume)
  return { ...fields, ...container, volumes }
}

export const isProtected = ({ backup, standbySeconds }: Protection): boolean => (backup ?? standbySeconds) !== undefined

/** A volume is converted for its first schedule, which its node can do only while nothing has mounted it. */
export const needsConversion = (before: ServiceSpec, after: ServiceSpec): boolean => after.volumes.some(volume =>
  isProtected(volume) && before.volumes.some(one => one.name === volume.name && !isProtected(one)))

/** A spec of release 0.1.2 does not tell whether its file had the keys that were ignored then. */
const runtimeChanges = ({ runtime: before }: ServiceSpec, { runtime: after }: ServiceSpec): string[] =>
  before === undefined || after === undefined
    ? differing(formerlyRefused(before), formerlyRefused(after))
    : differing(before, after)

function imageDiffers (before: Content, after: Content, field: 'image' | 'filesImage'): boolean {
  const [old = '', name = ''] = [before.spec[field], after.spec[field]]
  return name !== UNKNOWN_IMAGE && (name !== old || ownValue(after.images, name) !== ownValue(before.images, old))
}

function privateChanges (before: PrivatePart | null, after: PrivatePart | null): string[] {
  if (before === null || after === null) return ['environment and secrets (unreadable)']
  return (['environment', 'secrets'] as const).flatMap(part => {
    const names = differing(before[part], after[part])
    return names.length === 0 ? [] : [`${part} (${someOf(names)})`]
  })
}

/** @returns none if its replicas can stay */
export function changesOf (before: Content, after: Content): string[] {
  const changes = [...new Set([
    ...imageDiffers(before, after, 'image') ? ['image'] : [],
    ...imageDiffers(before, after, 'filesImage') ? ['files'] : [],
    ...differing(settingsOf(before.spec), settingsOf(after.spec)),
    ...needsConversion(before.spec, after.spec) ? ['volumes'] : [],
    ...runtimeChanges(before.spec, after.spec),
    ...privateChanges(before.private, after.private)
  ])]
  const goesBack = changes.length > 0 && before.spec.runtime !== undefined && after.spec.runtime === undefined
  return goesBack ? [...changes, 'behaviour and limits (as in release 0.1.2)'] : changes
}
