/** Replaces `$NAME` and `${NAME:-default}`, as in "Interpolation" of the Compose specification. Pure. */
import { fillTemplate, type Reference, type Template } from '@hivemind/contracts'

export interface Variables {
  readonly lookup: (name: string) => string | undefined
  /** Called for a variable that is not set, and has no default. */
  readonly onUnset: (name: string) => void
  /** Called for a variable that is not set, if `-` or `+` says what to use then. */
  readonly onDefault?: (name: string) => void
  /** Whether the cluster has a value. If so, `onUnset` is also called where the variable is required. */
  readonly isStored?: (name: string) => boolean
}

export const NEEDS_VALUE = 'needs a value, in your shell, in .env, or from "hivemind app env set"'

const NESTING_MAX = 16
const REFERENCE = /\$(?:(\$)|([A-Za-z_]\w*)|\{(?:([A-Za-z_]\w*)(\}|:?[-+?]))?)/g
// biome-ignore lint/suspicious/noTemplateCurlyInString: it shows the syntax of Compose.
const EXPECTED = 'expected ${NAME} or ${NAME:-default}; write $$ for a dollar sign'

/** A reference whose operand is not parsed yet. */
interface Token extends Pick<Reference, 'name' | 'operator'> {
  readonly operand: string
}

/** Texts and references take turns. @throws {SyntaxError} */
function tokensOf(text: string, level: number): Array<string | Token> {
  if (level > NESTING_MAX) throw new SyntaxError(`variables are nested more than ${NESTING_MAX} levels deep`)
  const references = new RegExp(REFERENCE)
  const tokens: Array<string | Token> = []
  let plain = ''
  let done = 0
  for (let found = references.exec(text); found !== null; found = references.exec(text)) {
    const [, dollar = '', bare, braced, operator = '}'] = found
    const name = bare ?? braced
    plain += text.slice(done, found.index) + dollar
    done = references.lastIndex
    if (dollar !== '') continue
    if (name === undefined) throw new SyntaxError(EXPECTED)
    if (operator === '}') tokens.push(plain, { name, operand: '' })
    else {
      const end = closingBrace(text, done)
      tokens.push(plain, { name, operator: operator as Token['operator'], operand: text.slice(done, end) })
      done = references.lastIndex = end + 1
    }
    plain = ''
  }
  return [...tokens, plain + text.slice(done)].filter(token => token !== '')
}

/** @throws {SyntaxError} also for a required variable that is missing */
export const interpolate = (text: string, variables: Variables, level = 0): string =>
  tokensOf(text, level)
    .map(token => (typeof token === 'string' ? token : replace(token, variables, level)))
    .join('')

/** With a colon, an empty variable counts as one that is not set. */
function replace({ name, operator, operand }: Token, variables: Variables, level: number): string {
  const value = variables.lookup(name)
  const inner = (): string => interpolate(operand, variables, level + 1)
  const isSet = value !== undefined && (value !== '' || operator?.startsWith(':') !== true)
  if (value === undefined && /[-+]$/.test(operator ?? '')) variables.onDefault?.(name)
  if (operator?.endsWith('+')) return isSet ? inner() : ''
  if (isSet) return value
  if (operator?.endsWith('-')) return inner()
  if (operator === undefined || variables.isStored?.(name)) {
    variables.onUnset(name)
    return ''
  }
  const reason = inner().slice(0, 200)
  throw new SyntaxError(`the variable ${name} ${NEEDS_VALUE}${reason && `: ${reason}`}`)
}

/**
 * Parse a text that `interpolate` has accepted, so that the deployer can fill it with other values.
 *
 * @param refer - gives the reference to a variable, with the value that it has here
 */
export function parseTemplate(text: string, refer: (name: string) => Reference, level = 0): Template {
  try {
    return tokensOf(text, level).map(token => {
      if (typeof token === 'string') return token
      const { name, operator, operand } = token
      const hasOperand = operator !== undefined && !operator.endsWith('?')
      return {
        ...refer(name),
        ...(operator && { operator }),
        ...(hasOperand && { operand: parseTemplate(operand, refer, level + 1) })
      }
    })
  } catch (error) {
    if (error instanceof SyntaxError) return [text] // As with Compose, an operand that is not needed may be malformed.
    throw error
  }
}

/** From the template of `NAME=VALUE`, that of the value. If a variable has supplied the `=`, the value is fixed. */
export function assignedTemplate(parts: Template, value: string): Template {
  const at = parts.findIndex(part => typeof part === 'string' && part.includes('='))
  const sign = parts[at]
  if (typeof sign !== 'string') return [value]
  const rest = [sign.slice(sign.indexOf('=') + 1), ...parts.slice(at + 1)].filter(part => part !== '')
  return fillTemplate(rest, { stored: () => undefined, onUnset() {} }) === value ? rest : [value]
}

/** A default may have braces of its own, such as those of JSON. */
function closingBrace(text: string, from: number): number {
  let open = 1
  for (let at = from; at < text.length; at++) {
    if (text[at] === '{') open++
    if (text[at] === '}' && --open === 0) return at
  }
  throw new SyntaxError(`a closing brace is missing; ${EXPECTED}`)
}
