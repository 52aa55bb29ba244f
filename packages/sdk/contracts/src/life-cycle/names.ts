/** The names of resources of the kind `vm` in the log and in commands. A volume has commands of its own. Pure. */
import { type CommandWords, hivemind, shellLine } from '@hivemind/base'

export const volumeResourceName = (volume: string): string => `volume.${volume}`

export interface TypedName {
  readonly noun: 'vm' | 'volume'
  readonly name: string
}

export function typedNameOf(resource: string): TypedName {
  const prefix = volumeResourceName('')
  return resource.startsWith(prefix)
    ? { noun: 'volume', name: resource.slice(prefix.length) }
    : { noun: 'vm', name: resource }
}

/** The command that lists the kept disks of all these resources. */
export const disksCommand = (...resources: readonly string[]): CommandWords =>
  resources.every(one => typedNameOf(one).noun === 'volume') ? hivemind`volume disks` : hivemind`vm disks`

export const disksLine = (...resources: readonly string[]): string => shellLine(disksCommand(...resources))

export function commandLineFor(verb: 'adopt' | 'show', resource: string): string {
  const { noun, name } = typedNameOf(resource)
  return `hivemind ${noun} ${verb} ${name}`
}
