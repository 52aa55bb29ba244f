/** The losses of a release whose services would run without the value of a variable. Pure. */
import { isDeepStrictEqual } from 'node:util'
import {
  fillProgram,
  isSecretName,
  referencesOf,
  type ServiceTemplates,
  type Template,
  withPlainPrograms
} from '@hivemind/contracts'
import { hivemind, type Loss, shellLine } from '@hivemind/role'
import type { Content } from '../releases/draft.ts'

export const removedValueLoss = (app: string, name: string, users: string): Loss => ({
  kind: 'unprotects',
  name: `${app}/${name}`,
  text: `leaves ${users} without a value for ${name}, or with the default of the file`,
  remedy: `An earlier value from .env does not return. To replace the value: ${storeCommand(app, name)}.`
})

export const missingPasswordLoss = (app: string, name: string, service: string): Loss => ({
  kind: 'unprotects',
  name: `${app}/${name}`,
  text: `starts ${service} without ${name}, which its command or entrypoint uses`,
  remedy: `Set it in .env, or with: ${storeCommand(app, name)}. If it may be empty, write \${${name}:-}.`
})

const storeCommand = (app: string, name: string): string => shellLine(hivemind`app env set ${app} ${name}`)

/** A service with `env_file: .env` gets every stored variable. */
export const usesVariable = (templates: ServiceTemplates | undefined, name: string): boolean =>
  templates !== undefined &&
  (templates.environment.some(({ isDotEnv }) => isDotEnv) || referencesOf(templates).some(one => one.name === name))

/** The variables in the command and entry point that look like secrets, and have neither a value nor a default. */
export function missingPasswords(templates: ServiceTemplates | undefined, stored: ReadonlySet<string>): Set<string> {
  const names = new Set<string>()
  for (const program of [templates?.programs?.command, templates?.programs?.entrypoint]) {
    if (program === undefined) continue
    fillProgram('words' in program ? program : { words: [program.text] }, {
      stored: name => (stored.has(name) ? 'stored' : undefined),
      onUnset: name => isSecretName(name) && names.add(name)
    })
  }
  return names
}

export function startsAlike(one: Omit<Content, 'images'>, other: Omit<Content, 'images'>): boolean {
  const [first, second] = [one, other].map(service => {
    const { command, entrypoint } = withPlainPrograms(service).spec.container
    return { command, entrypoint }
  })
  return isDeepStrictEqual(first, second)
}

/** The variables that the Compose file itself names. In an env file, what follows a `$` may be part of a password. */
export function namesInComposeFile({ environment, secrets, programs = {} }: ServiceTemplates): string[] {
  const namesIn = (parts: Template = []): string[] =>
    parts.flatMap(part => (typeof part === 'string' ? [] : [part.name, ...namesIn(part.operand)]))
  return [
    ...Object.values(environment.at(-1)?.entries ?? {}),
    ...Object.values(secrets),
    ...Object.values(programs).flatMap(one => ('text' in one ? [one.text] : one.words))
  ].flatMap(parts => namesIn(parts))
}
