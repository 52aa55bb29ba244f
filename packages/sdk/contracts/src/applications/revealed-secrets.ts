/** The secrets that would get into the spec of a service, which every viewer can read. Pure. */
import { findSecrets, isSecretName, type Loss } from '@hivemind/base'
import * as z from 'zod'
import { applicationName, type ServiceDraft } from './application.ts'
import { PROGRAM_FIELDS } from './programs.ts'
import { fillTemplate, type Reference } from './templates.ts'

export interface SecretVariable {
  readonly variable: string
  readonly value: string
}

/** The variables that are named like secrets, with the values that the shell or an env file has given them. */
export const secretVariablesIn = (references: readonly Reference[]): SecretVariable[] =>
  references.flatMap(({ name, given = [] }) => {
    const value = isSecretName(name) && fillTemplate(given, { stored: () => undefined, onUnset() {} })
    return value ? [{ variable: name, value }] : []
  })

/** Such a variable in a field of a spec. Only the command line sees which variables go into a field. */
export const revealedVariable = z.strictObject({
  service: applicationName,
  /** As in the `changes` of a plan. */
  field: z.string().max(64),
  variable: z.string(),
  value: z.string().min(1)
})
export type RevealedVariable = z.output<typeof revealedVariable>

type Spec = ServiceDraft & { readonly imageSource: string }

function textsIn(value: unknown): string[] {
  if (typeof value === 'object' && value !== null) return Object.values(value).flatMap(textsIn)
  return typeof value === 'string' ? [value] : []
}

/** The text of each field of a spec, by the name that a plan gives that field. */
export function fieldTexts({ container, runtime, imageSource, ...others }: Spec): ReadonlyMap<string, string> {
  const fields = Object.entries({ ...others, ...container, ...runtime, image: imageSource })
  return new Map(fields.map(([field, value]) => [field, textsIn(value).join(' ')]))
}

export const revealedVariableLoss = (app: string, { service, field, variable }: RevealedVariable): Loss => ({
  kind: 'reveals',
  name: `${app}/${service}`,
  text: `shows the value of ${variable} to every viewer, in the ${field} of ${service}`,
  remedy: PROGRAM_FIELDS.some(one => one === field)
    ? 'Commands are stored as secrets once all nodes are upgraded, and you have run: hivemind upgrade finish.'
    : 'Only "environment", "command", "entrypoint", "healthcheck", secrets and configs are stored as secrets.'
})

/** The top-level fields of the paths that `findSecrets` returns. */
export const secretFieldsIn = (paths: readonly string[]): string[] => [
  ...new Set(paths.map(path => path.replace(/\..*/s, '')))
]

/** The fields that hold free text, by their Compose keys. */
export const freeTextOf = ({ container, routes }: ServiceDraft) => ({
  command: container.command,
  entrypoint: container.entrypoint,
  healthcheck: container.healthCheck?.command,
  routes: routes.map(({ test, redirect }) => ({ test, redirect }))
})

/** Problems are computed with each plan, and a spec never changes. */
const REVEALING_KEYS = new WeakMap<ServiceDraft, readonly string[]>()

/** The Compose keys of a stored service that show a secret. */
export const revealingKeys = (spec: ServiceDraft): readonly string[] =>
  REVEALING_KEYS.getOrInsertComputed(spec, () => secretFieldsIn(findSecrets(freeTextOf(spec))))
