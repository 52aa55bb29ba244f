/**
 * Finds the keys and tokens in a role's folder, which are not for its nodes. Leaving out a file that the code needs
 * would break the role later, so that is refused.
 */
import { readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { HivemindError } from '@hivemind/base'
import { errorOf } from '@hivemind/command'

export interface OwnFile {
  readonly path: string
  /** Its content, or where it is. */
  readonly file: string | Buffer | null
  readonly bytes: number
}

const KEY_NAMES = [
  /^(\.?(token|secret|password|credentials|pgpass|envrc|git-credentials)|privkey\d*\.pem|credentials\.json)$/i,
  /.\.(env|token|secret|password|p12|pfx|jks)$/i,
  /(^|[_-])(token|secret|password)s?\.txt$/i
]
const COPY = /(\.(bak|old|orig|backup)|~)$/
/** A key in PEM form, also inside a JSON string. Code that only mentions the header has no data after it. */
const PRIVATE_KEY = /-----BEGIN [A-Z ]{0,40}PRIVATE KEY-----(\s|\\[rn]){1,4}([\w+/]{40}|Proc-Type)/
const KEY_BYTES_MAX = 64 * 1024
const CODE = /\.[cm]?[jt]s$/
const TEST = /(^|\/)(tests?|__tests__)\/|\.(test|spec)\.\w+$/

export const isInstalled = (path: string): boolean => path.split('/').includes('node_modules')

const textOf = ({ file }: OwnFile): string => (typeof file === 'string' ? readFileSync(file) : (file ?? '')).toString()

/** Installed packages stay whole, and so does code. */
export const looksLikeKey = (one: OwnFile): boolean =>
  !isInstalled(one.path) &&
  !CODE.test(one.path) &&
  (KEY_NAMES.some(name => name.test(posix.basename(one.path).replace(COPY, ''))) ||
    (one.bytes <= KEY_BYTES_MAX && PRIVATE_KEY.test(textOf(one))))

/** A word such as "data" counts only where it is written as a path. */
function mentionOf(path: string): RegExp {
  const name = RegExp.escape(posix.basename(path))
  const quote = '["\'`]'
  const asPath = `(\\.|\\}|${RegExp.escape(posix.basename(posix.dirname(path)))})/${name}(/|${quote})`
  const alone = posix.basename(path).includes('.') ? '' : 'dirname,\\s*'
  return new RegExp(`${asPath}|${quote}${name}/|${alone}${quote}${name}${quote}`)
}

/**
 * @param leftOut - files and folders that the author has not excluded from the role on purpose
 * @throws {HivemindError} HIVE_CLI_PACK if the code names one of them
 */
export function requireUnused(files: readonly OwnFile[], leftOut: readonly string[], why: 'key' | 'ignored'): void {
  if (leftOut.length === 0) return
  const mentions = leftOut.map(path => ({ path, pattern: mentionOf(path) }))
  for (const one of files.filter(({ path }) => CODE.test(path) && !isInstalled(path) && !TEST.test(path))) {
    const text = textOf(one)
    const path = mentions.find(({ pattern }) => pattern.test(text))?.path
    if (path === undefined) continue
    const [reason, remedy] =
      why === 'key'
        ? ['looks like a key or token', 'Store it with hivemind secret set, and read it with context.secret.']
        : [
            'is listed in .gitignore',
            `To send it, list it in "files" of package.json. Without that file, add the line !${path} to .npmignore.`
          ]
    throw new HivemindError(
      errorOf('HIVE_CLI_PACK', `${one.path} uses ${path}, which ${reason} and would be left out`, {
        hint: `${remedy} If the role does not need it, add the line ${path} to .npmignore.`
      })
    )
  }
}
