/** Replaces `$NAME` and `${NAME:-default}`, as in "Interpolation" of the Compose specification. Pure. */

export interface Variables {
  readonly lookup: (name: string) => string | undefined
  /** Called for a variable that is not set, and has no default. */
  readonly onUnset: (name: string) => void
}

const NESTING_MAX = 16
const REFERENCE = /\$(?:(\$)|([A-Za-z_]\w*)|\{(?:([A-Za-z_]\w*)(\}|:?[-+?]))?)/g
// biome-ignore lint/suspicious/noTemplateCurlyInString: it shows the syntax of Compose.
const EXPECTED = 'expected ${NAME} or ${NAME:-default}; write $$ for a dollar sign'

/** @throws {SyntaxError} also for a required variable that is missing */
export function interpolate (text: string, variables: Variables, level = 0): string {
  if (level > NESTING_MAX) throw new SyntaxError(`variables are nested more than ${NESTING_MAX} levels deep`)
  const references = new RegExp(REFERENCE)
  let [result, done] = ['', 0]
  for (let found = references.exec(text); found !== null; found = references.exec(text)) {
    const [, dollar, bare, braced, operator = '}'] = found
    const name = bare ?? braced
    result += text.slice(done, found.index)
    done = references.lastIndex
    if (dollar !== undefined) result += '$'
    else if (name === undefined) throw new SyntaxError(EXPECTED)
    else if (operator === '}') result += required(name, variables)
    else {
      const end = closingBrace(text, done)
      const operand = text.slice(done, end)
      result += choose(name, operator, variables.lookup(name), () => interpolate(operand, variables, level + 1))
      done = references.lastIndex = end + 1
    }
  }
  return result + text.slice(done)
}

function required (name: string, { lookup, onUnset }: Variables): string {
  const value = lookup(name)
  if (value === undefined) onUnset(name)
  return value ?? ''
}

/** With a colon, an empty variable counts as one that is not set. */
function choose (name: string, operator: string, value: string | undefined, operand: () => string): string {
  const isSet = value !== undefined && (value !== '' || !operator.startsWith(':'))
  if (operator.endsWith('+')) return isSet ? operand() : ''
  if (isSet) return value
  if (operator.endsWith('-')) return operand()
  const reason = operand().slice(0, 200)
  throw new SyntaxError(`the variable ${name} needs a value, in your shell or in .env${reason && `: ${reason}`}`)
}

/** A default may have braces of its own, such as those of JSON. */
function closingBrace (text: string, from: number): number {
  let open = 1
  for (let at = from; at < text.length; at++) {
    if (text[at] === '{') open++
    if (text[at] === '}' && --open === 0) return at
  }
  throw new SyntaxError(`a closing brace is missing; ${EXPECTED}`)
}
