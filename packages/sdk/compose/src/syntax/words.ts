/** Splits a command that is given as one text into words, with the quotes of a shell but without one. Pure. */

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t' }

/** @throws {SyntaxError} also for `&&` and the like, where Docker silently drops the rest of the command */
export function splitWords (text: string): string[] {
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
      throw new SyntaxError(`no shell reads this command, so "${sign}" does not work; write sh -c '…', or use quotes`)
    } else word = (word ?? '') + sign
  }
  if (quote !== null) throw new SyntaxError('a closing quote is missing')
  return word === null ? words : [...words, word]
}
