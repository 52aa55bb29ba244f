/**
 * Lays the route settings of a Compose file over those that people have set by hand. The route keeps the replaced
 * values in its field `overridden`. Otherwise a rollback would take away an `allow` that somebody had set. Pure.
 */
import { type ApplicationSettings, instanceFieldsIn, ROUTE, settingsConflict } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { Ingress } from '../../state/names.ts'

type Definition = ResourceRow['definition']

/** The names of the settings that a file has laid over a route. */
export const filedSettings = ({ overridden }: Definition): readonly string[] =>
  ROUTE.schema.shape.overridden.safeParse(overridden).data?.names ?? []

/** The route as it would be if no file had named a setting. */
export function withoutSettings({ overridden, ...definition }: Definition): Definition {
  const { names = [], values = {} } = ROUTE.schema.shape.overridden.safeParse(overridden).data ?? {}
  return { ...Object.fromEntries(Object.entries(definition).filter(([name]) => !names.includes(name))), ...values }
}

/** @param definition - a result of `withoutSettings` */
export function withSettings(definition: Definition, settings: ApplicationSettings = {}): Definition {
  const names = Object.keys(settings).sort()
  const values = Object.fromEntries(Object.entries(definition).filter(([name]) => names.includes(name)))
  return names.length === 0 ? definition : { ...definition, ...settings, overridden: { names, values } }
}

/** Why the settings of a file do not go with those that its route has; null when they do. */
export function settingsClash({ settings, test, redirect }: Ingress, present: ResourceRow | undefined): string | null {
  const [field] = redirect ? instanceFieldsIn({ ...withoutSettings(present?.definition ?? {}), ...settings }) : []
  if (field !== undefined) return `a redirect cannot have the option "${field}"; remove it with hivemind route change`
  if (present === undefined) return null
  // The route gets the new test before the new settings.
  const conflict =
    settingsConflict({ ...present.definition, test }) ??
    settingsConflict({ ...withoutSettings(present.definition), ...settings, test })
  return conflict === null ? null : `${conflict}; see its present settings: hivemind route show ${present.name}`
}
