/**
 * A *template* tells how a value is made of variables. The command line parses it from a Compose file, and the deployer
 * fills in the variables that the cluster stores, so that their values never leave the cluster. Pure.
 */
import * as z from 'zod'

export type Template = ReadonlyArray<string | Reference>

/** Those of "Interpolation" in the Compose specification. `alone` is an entry that has only a name. */
const OPERATORS = ['-', ':-', '+', ':+', '?', ':?', 'alone'] as const

export interface Reference {
  readonly name: string
  readonly operator?: (typeof OPERATORS)[number] | undefined
  /** What follows `-` or `+`. */
  readonly operand?: Template | undefined
  /** The value from the shell or an env file, which counts unless one is stored. */
  readonly given?: Template | undefined
}

const template: z.ZodType<Template, Template> = z.lazy(() =>
  z.array(
    z.union([
      z.string(),
      z.strictObject({
        name: z.string(),
        operator: z.enum(OPERATORS).optional(),
        operand: template.optional(),
        given: template.optional()
      })
    ])
  )
)
const entries = z.record(z.string(), template)

/** A list of words, or a text that is split into words after it was filled, as Compose does. */
const programTemplate = z.union([z.strictObject({ words: z.array(template) }), z.strictObject({ text: template })])
export type ProgramTemplate = z.output<typeof programTemplate>

export const serviceTemplates = z.strictObject({
  /**
   * A layer for each `env_file`, and a last one for `environment`. Later layers win. That of the project's `.env` also
   * gets all stored variables.
   */
  environment: z.array(z.strictObject({ entries, isDotEnv: z.literal(true).optional() })),
  /** Only the secrets and configs that are made of variables. */
  secrets: entries,
  /** Only the programs that have variables. */
  programs: z.partialRecord(z.enum(['command', 'entrypoint', 'healthCheck']), programTemplate).optional()
})
export type ServiceTemplates = z.output<typeof serviceTemplates>

/** By service. A service without variables has none. */
export const releaseTemplates = z.record(z.string(), serviceTemplates)
export type ReleaseTemplates = z.output<typeof releaseTemplates>

export interface Filling {
  readonly stored: (name: string) => string | undefined
  /** Called for a variable that has neither a value nor a default. It then counts as empty. */
  readonly onUnset: (name: string, isRequired: boolean) => void
}

/** @returns undefined if the entry is left out, because it only names a variable that is not set */
export function fillTemplate(parts: Template, filling: Filling): string | undefined {
  const texts = parts.map(part => (typeof part === 'string' ? part : fillReference(part, filling)))
  return texts.includes(undefined) ? undefined : texts.join('')
}

function fillReference({ name, operator, operand = [], given }: Reference, filling: Filling): string | undefined {
  const value = filling.stored(name) ?? (given && fillTemplate(given, filling))
  const isSet = value !== undefined && (value !== '' || operator?.startsWith(':') !== true)
  if (operator?.endsWith('+')) return isSet ? fillTemplate(operand, filling) : ''
  if (isSet) return value
  if (operator?.endsWith('-')) return fillTemplate(operand, filling)
  filling.onUnset(name, operator?.endsWith('?') === true)
  return operator === 'alone' ? undefined : ''
}

export const referencesIn = (parts: Template = []): Reference[] =>
  parts.flatMap(part =>
    typeof part === 'string' ? [] : [part, ...referencesIn(part.operand), ...referencesIn(part.given)]
  )

export const programReferences = (program: ProgramTemplate): Reference[] =>
  referencesIn('text' in program ? program.text : program.words.flat())

export const referencesOf = ({ environment, secrets, programs = {} }: ServiceTemplates): Reference[] => [
  ...[secrets, ...environment.map(({ entries }) => entries)]
    .flatMap(entries => Object.values(entries))
    .flatMap(parts => referencesIn(parts)),
  ...Object.values(programs).flatMap(programReferences)
]

export const hasVariables = (parts: Template): boolean => parts.some(part => typeof part !== 'string')

/** Whether a stored variable could change the service. */
export const usesVariables = ({ environment, secrets, programs }: ServiceTemplates): boolean =>
  programs !== undefined ||
  Object.keys(secrets).length > 0 ||
  environment.some(({ entries, isDotEnv }) => isDotEnv ?? Object.values(entries).some(hasVariables))

/** The names of the variables that have a value from the shell or an env file. */
export const givenNames = (templates: ServiceTemplates): string[] => [
  ...referencesOf(templates).flatMap(({ name, given }) => (given === undefined ? [] : name)),
  ...templates.environment.flatMap(({ entries, isDotEnv }) => (isDotEnv ? Object.keys(entries) : []))
]

/** Forget the values that the shell and env files have given to some variables. */
export function withoutGiven(templates: ReleaseTemplates, names: ReadonlySet<string>): ReleaseTemplates {
  const strip = (parts: Template): Template =>
    parts.map(part => {
      if (typeof part === 'string') return part
      const { given, operand, ...reference } = part
      return {
        ...reference,
        ...(operand && { operand: strip(operand) }),
        ...(given && !names.has(part.name) && { given: strip(given) })
      }
    })
  const stripAll = (entries: Readonly<Record<string, Template>>, isDotEnv = false) =>
    Object.fromEntries(
      Object.entries(entries).flatMap(([key, parts]) => (isDotEnv && names.has(key) ? [] : [[key, strip(parts)]]))
    )
  const stripProgram = (program: ProgramTemplate): ProgramTemplate =>
    'text' in program ? { text: strip(program.text) } : { words: program.words.map(strip) }
  return Object.fromEntries(
    Object.entries(templates).map(([service, { environment, secrets, programs }]) => [
      service,
      {
        environment: environment.map(layer => ({ ...layer, entries: stripAll(layer.entries, layer.isDotEnv) })),
        secrets: stripAll(secrets),
        ...(programs && {
          programs: Object.fromEntries(Object.entries(programs).map(([field, one]) => [field, stripProgram(one)]))
        })
      }
    ])
  )
}
