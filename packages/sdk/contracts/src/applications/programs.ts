/**
 * The *programs* of a service are its command, its entry point and its health check. If variables go into one, its
 * words are stored in the private part, and the spec shows it with the names of those variables. Pure.
 */
import type { ContainerSpec, PrivatePart } from './application.ts'
import { type Filling, fillTemplate, type ProgramTemplate, type ServiceTemplates, type Template } from './templates.ts'

/** The capability of a deployer that may store programs in private parts, which release 0.1.8 cannot read. */
export const PRIVATE_PROGRAMS = 'deployer.private-programs/1'

export const PROGRAM_FIELDS = ['command', 'entrypoint', 'healthCheck'] as const
export type ProgramField = (typeof PROGRAM_FIELDS)[number]

export type PrivatePrograms = NonNullable<PrivatePart['programs']>

/** A spec's container, or the definition of a guest. */
interface Container {
  readonly command?: readonly string[] | undefined
  readonly entrypoint?: readonly string[] | undefined
  readonly healthCheck?: { readonly command?: readonly string[] | undefined } | undefined
}

export const programOf = (container: Container, field: ProgramField): readonly string[] | undefined =>
  field === 'healthCheck' ? container.healthCheck?.command : container[field]

const withProgram = <Of extends Container>(container: Of, field: ProgramField, words: readonly string[]): Of => ({
  ...container,
  [field]: field === 'healthCheck' ? { ...container.healthCheck, command: words } : words
})

/** The container as viewers see it. */
export const withShownPrograms = <Of extends Container>(container: Of, programs: PrivatePrograms = {}): Of =>
  PROGRAM_FIELDS.reduce(
    (whole, field) => (programs[field] ? withProgram(whole, field, programs[field].shown) : whole),
    container
  )

/** The container as it runs. A program that `app run` has replaced stays as it is. */
export const withEffectivePrograms = <Of extends Container>(container: Of, programs: PrivatePrograms = {}): Of =>
  PROGRAM_FIELDS.reduce((whole, field) => {
    const program = programs[field]
    const isShown = program !== undefined && JSON.stringify(program.shown) === JSON.stringify(programOf(whole, field))
    return isShown ? withProgram(whole, field, program.words) : whole
  }, container)

interface Service {
  readonly spec: { readonly container: ContainerSpec }
  readonly private?: PrivatePart | null | undefined
}

/** Move programs of a service from its private part into its spec, as release 0.1.8 has them. */
export function withPlainPrograms<Of extends Service>(
  service: Of,
  fields: readonly ProgramField[] = PROGRAM_FIELDS
): Of {
  if (service.private?.programs === undefined) return service
  const { programs, ...part } = service.private
  const [moved, kept] = [true, false].map(isMoved =>
    Object.entries(programs).filter(([field]) => fields.some(one => one === field) === isMoved)
  ) as [Array<[string, object]>, Array<[string, object]>]
  const { command, ...container } = withEffectivePrograms(service.spec.container, Object.fromEntries(moved))
  return {
    ...service,
    spec: { ...service.spec, container: { ...container, ...(command?.length && { command }) } },
    private: { ...part, ...(kept.length > 0 && { programs: Object.fromEntries(kept) }) }
  }
}

/** @throws {SyntaxError} if a text cannot be split into words once it is filled */
export function fillProgram(template: ProgramTemplate, filling: Filling): NonNullable<PrivatePrograms[ProgramField]> {
  const fill = (parts: Template): string => fillTemplate(parts, filling) ?? ''
  if ('words' in template) return { shown: template.words.map(showTemplate), words: template.words.map(fill) }
  return { shown: shownWords(showTemplate(template.text)), words: splitWords(fill(template.text)) }
}

/** A default is left out, because it may be a password too. */
const showTemplate = (parts: Template): string =>
  parts.map(part => (typeof part === 'string' ? part : `\${${part.name}}`)).join('')

function shownWords(text: string): string[] {
  try {
    return splitWords(text)
  } catch {
    return [text] // A variable supplies one of its quotes.
  }
}

export const withoutPrograms = ({ programs: _programs, ...templates }: ServiceTemplates): ServiceTemplates => templates

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t' }

/**
 * Split a command into words. It understands the quotes of a shell, but no shell runs the command.
 *
 * @throws {SyntaxError} also for `&&` and the like, where Docker silently drops the rest of the command
 */
export function splitWords(text: string): string[] {
  const words: string[] = []
  let word: string | null = null
  let quote: string | null = null
  for (let at = 0; at < text.length; at++) {
    const sign = text.charAt(at)
    if (sign === '\\' && quote !== "'") {
      if (++at === text.length) throw new SyntaxError('it ends with a backslash')
      word = (word ?? '') + (ESCAPES[text.charAt(at)] ?? text.charAt(at))
    } else if (quote !== null) {
      if (sign === quote) quote = null
      else word += sign
    } else if (sign === '"' || sign === "'") {
      quote = sign
      word ??= ''
    } else if (' \t\r\n'.includes(sign)) {
      if (word !== null) words.push(word)
      word = null
    } else if (';&|<>'.includes(sign)) {
      throw new SyntaxError(
        `this command is not run by a shell, so "${sign}" does not work; write sh -c '…', or use quotes`
      )
    } else word = (word ?? '') + sign
  }
  if (quote !== null) throw new SyntaxError('a closing quote is missing')
  return word === null ? words : [...words, word]
}
