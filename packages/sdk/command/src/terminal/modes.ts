/**
 * What a program has changed on a terminal, such as its mouse mode, so that it can be undone when the program is left.
 */

const ESCAPE = '\u001b'
/** DEC private modes, as in xterm's ctlseqs: `ESC [ ? 25 l` hides the cursor. */
const MODES = new RegExp(`${ESCAPE}\\[\\?([0-9;]{1,32})([hl])`, 'g')
/** Modes that are on by default: lines wrap, and the cursor is visible. */
const ON = new Set(['7', '25'])
/** A sequence may arrive in two parts. */
const SEQUENCE_MAX = 36
const PLAIN_TEXT = '\u001b[0m\u001b>'

export class TerminalModes {
  readonly #changed = new Set<string>()
  #last = ''

  /** Note the changes of mode in a piece of the program's output. */
  follow(text: string): void {
    const all = this.#last + text
    for (const [, numbers = '', letter] of all.matchAll(MODES)) {
      for (const mode of numbers.split(';').map(number => number.slice(0, 4))) {
        if (ON.has(mode) === (letter === 'h')) this.#changed.delete(mode)
        else this.#changed.add(mode)
      }
    }
    this.#last = all.slice(-SEQUENCE_MAX)
  }

  /** The escape sequences that restore the terminal. */
  get undo(): string {
    return PLAIN_TEXT + [...this.#changed].map(mode => `\u001b[?${mode}${ON.has(mode) ? 'h' : 'l'}`).join('')
  }
}
