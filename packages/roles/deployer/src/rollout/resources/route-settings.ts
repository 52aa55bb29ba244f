/**
 * The settings of a route that the Compose file names. The route remembers what they have replaced: otherwise a release
 * that is rolled back would take away an `allow` that somebody had set by hand. Pure.
 */
import { type ApplicationSettings, ROUTE, settingsConflict } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { type Entrance, entrancesOf } from '../names.ts'
import { routeOf } from '../services/gates.ts'
import type { Situation, Version } from '../situation.ts'
import type { Failure } from '../state.ts'

type Definition = ResourceRow['definition']

/** The route as it would be if no file had named a setting. */
export function withoutSettings ({ overridden, ...definition }: Definition): Definition {
  const { names = [], values = {} } = ROUTE.schema.shape.overridden.safeParse(overridden).data ?? {}
  return { ...Object.fromEntries(Object.entries(definition).filter(([name]) => !names.includes(name))), ...values }
}

/** @param definition - without the settings of any file */
export function withSettings (definition: Definition, settings: ApplicationSettings = {}): Definition {
  const names = Object.keys(settings).sort()
  const values = Object.fromEntries(Object.entries(definition).filter(([name]) => names.includes(name)))
  return names.length === 0 ? definition : { ...definition, ...settings, overridden: { names, values } }
}

/** Why the settings of a file do not go with those that its route has; null when they do. */
export function settingsClash ({ settings, test }: Entrance, present: ResourceRow | undefined): string | null {
  if (present === undefined) return null
  // The route gets the new test before the new settings.
  const conflict = settingsConflict({ ...present.definition, test }) ??
    settingsConflict({ ...withoutSettings(present.definition), ...settings, test })
  return conflict === null ? null : `${conflict}; see its present settings: hivemind route show ${present.name}`
}

/** Settings take effect after the gates, and only a balancer knows whether they go with the route's directives. */
export function settingsFailure (target: Version | undefined, at: Situation): Failure | undefined {
  if (target === undefined || !at.isChanged(target)) return undefined
  const [reason] = entrancesOf(at.name, target).flatMap(entrance => {
    const route = (entrance.settings ?? at.formerOf(entrance.key)?.entrance.settings) && routeOf(entrance, at)
    const refusal = route && at.cluster.standingOf(route).refusal
    return refusal ? `the route ${route.name} is refused by ${refusal}` : []
  })
  return reason === undefined ? undefined : { service: target.name, replica: '', reason }
}
