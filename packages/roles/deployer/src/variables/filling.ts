/** Makes the private parts of services from their templates and the stored variables. Pure. */
import {
  APPLICATION_LIMITS,
  type Filling,
  fillProgram,
  fillTemplate,
  type PrivatePart,
  privatePart,
  type ReleaseTemplates,
  type ServiceTemplates,
  serviceSpec,
  withShownPrograms
} from '@hivemind/contracts'
import * as z from 'zod'
import type { WantedService } from '../releases/draft.ts'
import { ownValue } from '../state/applications.ts'

/** A small template could repeat a large value until the memory is full. Overridden values count here too. */
const FILLED_CHARACTERS_MAX = 16 * APPLICATION_LIMITS.privateBytesMax
/** The deployer does nothing else while it fills the services of a release, so their sum has limits too. */
const RELEASE_MAX = { values: 100_000, characters: 16 * FILLED_CHARACTERS_MAX } as const

export class Filler {
  /** The stored variables that have gone into a service. */
  readonly used = new Set<string>()
  /** The variables without a value or default: those that count as empty, and those that the file requires. */
  readonly unset = new Set<string>()
  readonly required = new Set<string>()
  readonly refusals: string[] = []
  readonly #values: ReadonlyMap<string, string>
  readonly #filled = { values: 0, characters: 0 }

  constructor(values: ReadonlyMap<string, string>) {
    this.#values = values
  }

  fill(service: WantedService, templates: ReleaseTemplates): WantedService {
    const own = ownValue(templates, service.name)
    if (own === undefined) return service
    try {
      const part = privatePart.parse(this.#partOf(service, own))
      if (part.programs === undefined) return { ...service, private: part }
      const container = withShownPrograms(service.spec.container, part.programs)
      return { ...service, spec: serviceSpec.parse({ ...service.spec, container }), private: part }
    } catch (error) {
      if (!(error instanceof z.ZodError || error instanceof SyntaxError)) throw error
      const reason = error instanceof z.ZodError ? error.issues[0]?.message : error.message
      this.refusals.push(`service ${service.name}, with its stored variables: ${reason}`)
      return service
    }
  }

  #partOf(service: WantedService, templates: ServiceTemplates): PrivatePart {
    const filling = this.#fillingFor(service.name)
    const environment = new Map<string, string>()
    // If `.env` is named several times, its last layer overrides the stored variables of the others.
    const dotEnvAt = templates.environment.findLastIndex(({ isDotEnv }) => isDotEnv)
    for (const [at, { entries }] of templates.environment.entries()) {
      const stored = at === dotEnvAt ? [...this.#values.keys()].map(name => [name, [{ name }]] as const) : []
      for (const [key, template] of [...Object.entries(entries), ...stored]) {
        const value = fillTemplate(template, filling)
        if (value !== undefined) environment.set(key, value)
      }
    }
    const secrets = Object.entries(templates.secrets).map(
      ([name, template]) => [name, Buffer.from(fillTemplate(template, filling) ?? '').toString('base64')] as const
    )
    const programs = Object.entries(templates.programs ?? {}).map(([field, one]) => [field, fillProgram(one, filling)])
    return {
      ...service.private,
      environment: Object.fromEntries(environment),
      secrets: { ...service.private.secrets, ...Object.fromEntries(secrets) },
      ...(programs.length > 0 && { programs: { ...service.private.programs, ...Object.fromEntries(programs) } })
    }
  }

  #count(unit: keyof typeof RELEASE_MAX, amount: number): void {
    this.#filled[unit] += amount
    if (this.#filled[unit] <= RELEASE_MAX[unit]) return
    throw new Error(
      `its services would get more than ${RELEASE_MAX[unit]} ${unit} of stored variables in total: list the ` +
        'variables that a service needs under "environment", instead of passing all of them with "env_file"'
    )
  }

  #fillingFor(service: string): Filling {
    let characters = 0
    return {
      stored: name => {
        const value = this.#values.get(name)
        if (value === undefined) return undefined
        this.used.add(name)
        this.#count('values', 1)
        this.#count('characters', name.length + value.length)
        characters += name.length + value.length
        if (characters <= FILLED_CHARACTERS_MAX) return value
        throw new Error(
          `service ${service}: its stored variables expand to more than ${FILLED_CHARACTERS_MAX} characters`
        )
      },
      onUnset: (name, isRequired) => (isRequired ? this.required : this.unset).add(name)
    }
  }
}
