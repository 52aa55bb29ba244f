/**
 * Limits the length of files, functions and lines, with a ratchet for those that are already too long.
 *
 * A size above the warning limit must be listed in ratchet.json; it may shrink but not grow. No size may exceed the
 * maximum. New entries are added by hand, so that reviewers see them. Pure.
 */
import ts from '@typescript/typescript6'
import { isTest, lineOf, type Problem, type Source, walk } from './source.ts'

/** Allowed sizes: files by path, functions by `path#name`, and the number of wide lines by path. */
export interface Ratchet {
  readonly files: Readonly<Record<string, number>>
  readonly functions: Readonly<Record<string, number>>
  readonly wideLines: Readonly<Record<string, number>>
}
type Kind = keyof Ratchet

interface Size { readonly key: string, readonly path: string, readonly line: number, readonly size: number }

interface Rule {
  /** Larger sizes must be listed. */
  readonly warn: number
  /** Larger sizes are never allowed. */
  readonly max: number
  readonly measure: (source: Source) => Size[]
  readonly describe: (size: Size) => string
}

export const COLUMNS_MAX = 120
/** Columns beside a long string that may make its line too wide: `return`, a name, `errorOf('CODE', ...)`. */
const REST_MAX = 50
export const RULES: Readonly<Record<Kind, Rule>> = {
  files: { warn: 300, max: 500, measure: fileSize, describe: ({ size }) => `${size} lines` },
  functions: {
    warn: 40,
    max: 70,
    measure: functionSizes,
    describe: ({ key, size }) => `${key.slice(key.indexOf('#') + 1)} has ${size} lines`
  },
  wideLines: {
    warn: 0,
    max: Infinity,
    measure: wideLines,
    describe: ({ size }) => `${size} lines of more than ${COLUMNS_MAX} columns`
  }
}
const KINDS = Object.keys(RULES) as Kind[]

export const sizeProblems = (sources: readonly Source[], ratchet: Ratchet): Problem[] =>
  KINDS.flatMap(kind => judge(sources.flatMap(RULES[kind].measure), ratchet[kind], RULES[kind]))

/** The ratchet with sizes lowered to the current ones, and without needless entries. */
export function lowered (sources: readonly Source[], ratchet: Ratchet): Ratchet {
  const needed = offenders(sources)
  const lower = (kind: Kind): Record<string, number> => Object.fromEntries(
    Object.entries(ratchet[kind]).flatMap(([key, limit]) => {
      const size = needed[kind][key]
      return size === undefined ? [] : [[key, Math.min(limit, size)] as const]
    })
  )
  return { files: lower('files'), functions: lower('functions'), wideLines: lower('wideLines') }
}

/** All sizes that would have to be listed, sorted by name. */
export function offenders (sources: readonly Source[]): Ratchet {
  const all = (kind: Kind): Record<string, number> => Object.fromEntries(
    sources.flatMap(RULES[kind].measure)
      .filter(({ size }) => size > RULES[kind].warn)
      .map(({ key, size }) => [key, size] as const)
      .sort(([one], [other]) => one < other ? -1 : 1)
  )
  return { files: all('files'), functions: all('functions'), wideLines: all('wideLines') }
}

function judge (found: readonly Size[], listed: Readonly<Record<string, number>>, rule: Rule): Problem[] {
  const { warn, max: end, describe: says } = rule
  const problems = found.filter(({ size }) => size > warn).flatMap(size => {
    const limit = listed[size.key]
    const problem = (rest: string): Problem[] => {
      return [{ path: size.path, line: size.line, reason: `${says(size)}; ${rest}` }]
    }
    if (size.size > end) return problem(`the maximum is ${end}`)
    if (limit === undefined) return problem(`make it ${warn} or less, or add it to ratchet.json`)
    return size.size > limit ? problem(`ratchet.json allows ${limit}`) : []
  })
  const needed = new Set(found.filter(({ size }) => size > warn).map(({ key }) => key))
  const stale = Object.keys(listed).filter(key => !needed.has(key))
  return [...problems, ...stale.map(key => ({
    path: 'scripts/tidy/ratchet.json', line: 0, reason: `${key} no longer needs an entry: run npm run fix`
  }))]
}

const rowsOf = (text: string): string[] => text.replace(/\n$/, '').split('\n')

function fileSize ({ path, text, tree }: Source): Size[] {
  return tree === undefined ? [] : [{ key: path, path, line: 0, size: rowsOf(text).length }]
}

function wideLines ({ path, text, tree }: Source): Size[] {
  if (tree === undefined) return []
  const wide = rowsOf(text).flatMap((row, at) => isWide(row) ? [at + 1] : [])
  return [{ key: path, path, line: wide[0] ?? 0, size: wide.length }]
}

/** A line may be wide if it mostly consists of one string. */
export function isWide (row: string): boolean {
  if (row.length <= COLUMNS_MAX) return false
  const texts = row.match(/'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|`(?:[^`\\]|\\.)*`/g) ?? []
  const longest = Math.max(0, ...texts.map(text => text.length))
  return row.trimStart().length - longest > REST_MAX
}

/** Lengths of functions. Test functions are only limited by their file. */
function functionSizes (source: Source): Size[] {
  const { path, tree } = source
  if (tree === undefined || isTest(source)) return []
  const found: Size[] = []
  const seen = new Map<string, number>()
  walk(tree, node => {
    if (!ts.isFunctionLike(node) || !('body' in node) || node.body === undefined) return
    const first = lineOf(tree, node)
    const last = tree.getLineAndCharacterOfPosition(node.getEnd()).line + 1
    const name = nameOf(node)
    const twin = (seen.get(name) ?? 0) + 1
    seen.set(name, twin)
    found.push({ key: `${path}#${name}${twin > 1 ? `~${twin}` : ''}`, path, line: first, size: last - first + 1 })
  })
  return found
}

function nameOf (node: ts.SignatureDeclaration): string {
  if (ts.isConstructorDeclaration(node)) return 'constructor'
  if (node.name !== undefined) return node.name.getText()
  const { parent } = node
  const named = ts.isVariableDeclaration(parent) || ts.isPropertyAssignment(parent) || ts.isPropertyDeclaration(parent)
  return named ? parent.name.getText() : 'function'
}
