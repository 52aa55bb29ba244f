/**
 * Reads the errors that `restic restore` prints for single files before it goes on. restic 0.14 has no JSON for them,
 * and quotes no name. A half file must never pass as whole, so the result counts only if every error that restic has
 * counted was understood as damage. Pure.
 */
import { NAME_ENCODING } from '../os/untrusted-paths.ts'

const ERROR = 'ignoring error for '
const TOTAL = /^Fatal: There were (\d+) errors$/
const RETRY = 'Load(<'
const ERROR_LENGTH_MAX = 32_768
/** How restic begins to say why it could not get a piece of a file or folder. */
const CAUSE =
  /: (?=StreamPack: |ReadFull\(<|(decrypting |decompressing |read )?blob \S+ |ciphertext verif|id \S+ not found)/g
/** The repository has answered, but the object is wrong, too short or absent. */
const DAMAGE = new RegExp(
  [
    'ciphertext verification failed',
    'wrong data returned',
    'returned invalid hash',
    'decompressing blob',
    'file is too short',
    'ReadFull(\\(<\\S+>\\))?: (unexpected )?EOF$',
    'StreamPack: EOF$',
    'range is not satisfiable',
    'not found in repository',
    'no such file or directory',
    '(key|file) does not exist'
  ].join('|'),
  'i'
)
const NOT_CREATED = ': no such file or directory'
const NO_TIMES = `: UtimesNano${NOT_CREATED}`

/**
 * The paths in the snapshot that one error may be about, in `NAME_ENCODING` and the shortest first. There are several
 * if the words of a cause occur more than once, because a name can contain them too.
 */
export type Readings = readonly [string, ...string[]]

export class RestoreErrors {
  readonly #target: string
  readonly #found = new Map<string, Readings>()
  #line = ''
  /** The error that is being read. It has several lines if its name has. */
  #error: string | undefined
  #understood = 0
  #total = -1
  #hasDamage = false
  /** The end of the first error that is no damage, such as an outage or a full disk. */
  obstacle: string | undefined

  /** @param target - the directory into which restic restores */
  constructor(target: string) {
    this.#target = Buffer.from(target).toString(NAME_ENCODING)
  }

  /** Undefined unless restic has come to its end, and has met nothing but damage. */
  get damaged(): readonly Readings[] | undefined {
    return this.#hasDamage && this.#understood === this.#total ? [...this.#found.values()] : undefined
  }

  write(stderr: Buffer): void {
    const lines = (this.#line + stderr.toString(NAME_ENCODING)).split('\n')
    this.#line = (lines.pop() ?? '').slice(0, ERROR_LENGTH_MAX + ERROR.length)
    for (const line of lines) {
      const total = TOTAL.exec(line)?.[1]
      if (line.startsWith(ERROR) || line.startsWith(RETRY) || total !== undefined) {
        if (this.#error !== undefined && this.#error.length < ERROR_LENGTH_MAX) this.#read(this.#error)
        this.#error = line.startsWith(ERROR) ? line.slice(ERROR.length) : undefined
        this.#total = Number(total ?? -1)
      } else if (this.#error !== undefined) this.#error = `${this.#error}\n${line}`.slice(0, ERROR_LENGTH_MAX)
    }
  }

  #read(error: string): void {
    const [first, ...others] = this.#notCreated(error) ?? this.#unreadable(error)
    if (first === undefined) {
      this.obstacle ??= error.split(': ').at(-1)
      return
    }
    this.#understood++
    this.#found.set([first, ...others].join('\0'), [first, ...others])
  }

  /** If no piece of a file has arrived, restic also fails to give it its owner, its times and its other names. */
  #notCreated(error: string): string[] | undefined {
    if (error.endsWith(NO_TIMES)) return [error.slice(0, -NO_TIMES.length)]
    const at = error.lastIndexOf(` ${this.#target}/`)
    const path = error.slice(at + 1 + this.#target.length, -NOT_CREATED.length)
    return at >= 0 && error.endsWith(NOT_CREATED) && error.startsWith(`${path}: `) ? [path] : undefined
  }

  #unreadable(error: string): string[] {
    const ends = [...error.matchAll(CAUSE)].map(({ index }) => index)
    const cause = error.slice(ends.at(-1))
    // An error that names the target is one of writing.
    if (ends.length === 0 || !DAMAGE.test(cause) || cause.includes('\n') || cause.includes(this.#target)) return []
    this.#hasDamage = true
    return ends.map(end => error.slice(0, end))
  }
}
