/** Reads YAML within limits on its size, its depth, and what its aliases expand to. Pure. */
import {
  Composer,
  type CST,
  isAlias,
  isMap,
  isScalar,
  Lexer,
  LineCounter,
  type ParsedNode,
  Parser,
  stringify,
  type YAMLError,
  type YAMLMap
} from 'yaml'
import { type Place, refuse } from '../remarks.ts'
import { listAt, mappingAt, nearestTo, plainOf, scalarAt, type Tree } from './tree.ts'

export interface YamlLimits {
  /** The length of the text. With its aliases expanded, it may be four times as long. */
  readonly charactersMax: number
  /** Keys and values, with aliases expanded. */
  readonly valuesMax: number
}

export const YAML_LIMITS: YamlLimits = { charactersMax: 1_048_576, valuesMax: 100_000 }
const DEPTH_MAX = 40
const EXPANSION_MAX = 4
/** The allowance for the indentation, dashes, colons, comments and line ends around each value. */
const LEXEMES_PER_VALUE = 4

const TAGS = /^(tag:yaml\.org,2002:(str|int|float|bool|null|map|seq|merge)|!)$/

const FENCE = /^```/m
/** A no-break space in the indentation of a line, or after a dash or a key. */
const NO_BREAK_IN_LINE = /^[ -]*([\w.-]+: *)?\u00a0/m
/** The same in a text without quotes, into which YAML takes such a character. */
const NO_BREAK_IN_TEXT = /^(-|[\w.-]+:)?\u00a0|\u00a0$/
const NO_BREAK =
  'this line has a no-break space (U+00A0), which is common in text copied from a web page; replace it with a plain ' +
  'space'

/** A tree, and what it costs wherever an alias repeats it. */
interface Measured {
  readonly tree: Tree
  readonly values: number
  readonly characters: number
  readonly depth: number
}

/**
 * @returns a tree for each document that has something.
 * @throws {RefusedFile}
 */
export function parseDocuments(text: string, file: string, limits = YAML_LIMITS): readonly Tree[] {
  if (text.length > limits.charactersMax)
    refuse({ file, line: 0 }, `it is ${text.length} characters long; expected at most ${limits.charactersMax}`)
  const lines = new LineCounter()
  const placeAt = (offset: number): Place => ({ file, line: lines.linePos(offset).line })
  // The library compares each key with all others of its mapping, so the builder looks for duplicates.
  const composer = new Composer({ uniqueKeys: false, merge: false, schema: 'core', resolveKnownTags: false })
  const builder = new TreeBuilder(placeAt, limits)
  const source = text.replace(/^\ufeff/, '').replace(/\r\n?/g, '\n')
  const documents = [...composer.compose(tokensOf(source, lines, placeAt, limits), true)]
  const refuseAt = (pattern: RegExp, message: string): void => {
    const offset = source.search(pattern)
    if (offset >= 0) refuse(placeAt(offset), message)
  }
  refuseAt(FENCE, 'this line is a Markdown code fence (```), not YAML; remove it')
  if (documents.some(({ errors }) => errors.length > 0)) refuseAt(NO_BREAK_IN_LINE, NO_BREAK)
  return documents.flatMap(({ errors: [error], contents }) => {
    if (error !== undefined) refuse(placeAt(error.pos[0]), describe(error))
    const isEmpty = contents === null || (isScalar(contents) && contents.value === null)
    return isEmpty ? [] : [builder.build(contents, 0).tree]
  })
}

function describe({ code, message }: YAMLError): string {
  if (code === 'TAB_AS_INDENT') return 'this line is indented with a tab; YAML needs spaces'
  if (/^(Missing closing|Flow \w+ in block)/.test(message))
    return 'invalid YAML: a quote or bracket is not closed, or its following lines are not indented more than its key'
  // Some messages end with the rest of the line, which may be a password.
  return `invalid YAML: ${message.replace(/: .*$/s, '').slice(0, 200)}`
}

/** Tokenize a text, and stop as soon as a limit is passed, before the library's recursive composer sees it. */
function* tokensOf(
  text: string,
  lines: LineCounter,
  placeAt: (offset: number) => Place,
  { valuesMax }: YamlLimits
): Generator<CST.Token> {
  const parser = new Parser(lines.addNewLine)
  lines.addNewLine(0)
  let lexemes = 0
  for (const lexeme of new Lexer().lex(text)) {
    yield* parser.next(lexeme)
    if (parser.stack.length > DEPTH_MAX + 2) refuse(placeAt(parser.offset), tooDeep)
    if (++lexemes > valuesMax * LEXEMES_PER_VALUE) refuse(placeAt(parser.offset), tooMany(valuesMax))
  }
  yield* parser.end()
}

const tooDeep = `values are nested more than ${DEPTH_MAX} levels deep`
const tooMany = (valuesMax: number): string => `the file is too large; expected at most ${valuesMax} keys and values`

class TreeBuilder {
  readonly #placeAt: (offset: number) => Place
  readonly #limits: YamlLimits
  /** An anchor is null while its own value is being read. */
  readonly #anchors = new Map<string, Measured | null>()
  #values = 0
  #characters = 0

  constructor(placeAt: (offset: number) => Place, limits: YamlLimits) {
    this.#placeAt = placeAt
    this.#limits = limits
  }

  build(node: ParsedNode, level: number): Omit<Measured, 'values' | 'characters'> {
    const place = this.#placeAt(node.range[0])
    if (isAlias(node)) return this.#repeat(node.source, place, level)
    if (isScalar(node) && node.type === 'PLAIN' && NO_BREAK_IN_TEXT.test(node.source)) refuse(place, NO_BREAK)
    const values = this.#values
    const characters = this.#characters
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, null)
    let depth = 0
    const child = (inner: ParsedNode | null): Tree => {
      if (inner === null) return scalarAt(place, null)
      const built = this.build(inner, level + 1)
      depth = Math.max(depth, built.depth + 1)
      return built.tree
    }
    const bare: Tree = isScalar(node)
      ? { ...scalarAt(place, node.value as string), text: node.source }
      : isMap(node)
        ? mappingOf(node, place, child)
        : listAt(place, node.items.map(child))
    const tree = tagged(bare, node.tag)
    this.#values++
    this.#characters += tree.kind === 'scalar' ? tree.text.length : 0
    if (this.#values > this.#limits.valuesMax) refuse(place, tooMany(this.#limits.valuesMax))
    const cost = { values: this.#values - values, characters: this.#characters - characters }
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, { tree, depth, ...cost })
    return { tree, depth }
  }

  #repeat(name: string, place: Place, level: number): Measured {
    const anchor = this.#anchors.get(name)
    if (anchor === undefined) refuse(place, 'a value that begins with "*" needs an anchor before it, or quotes')
    if (anchor === null) refuse(place, 'this alias is inside the value that it refers to')
    if (level + anchor.depth > DEPTH_MAX) refuse(place, tooDeep)
    this.#values += anchor.values
    this.#characters += anchor.characters
    const { valuesMax, charactersMax } = this.#limits
    if (this.#values > valuesMax || this.#characters > charactersMax * EXPANSION_MAX)
      refuse(place, `aliases expand to more than ${valuesMax} values or ${charactersMax * EXPANSION_MAX} characters`)
    return anchor
  }
}

function tagged(tree: Tree, tag: string | undefined): Tree {
  if (tag === '!reset' || tag === '!override') return { ...tree, tag }
  if (tag === undefined || TAGS.test(tag)) return tree
  return refuse(tree, 'a value that begins with "!" is a tag, and this one is unknown; put text in quotes')
}

/** A mapping's own keys take precedence over those of `<<`, and among those the earlier over the later. */
function mappingOf(node: YAMLMap.Parsed, place: Place, child: (node: ParsedNode | null) => Tree): Tree {
  const entries = new Map<string, Tree>()
  const merged: Tree[] = []
  for (const pair of node.items) {
    const key = child(pair.key)
    const value = child(pair.value)
    if (key.kind !== 'scalar') refuse(key, 'a key is a list or a mapping; put text such as {{ name }} in quotes')
    const first = entries.get(key.text)
    if (first !== undefined) refuse(key, `the key "${key.text.slice(0, 80)}" is already defined on line ${first.line}`)
    if (key.text !== '<<') entries.set(key.text, { ...value, line: key.line })
    else for (const one of value.kind === 'list' ? value.items : [value]) merged.push({ ...one, line: key.line })
  }
  for (const source of merged) {
    if (source.kind !== 'mapping') refuse(source, 'expected a mapping, or a list of mappings, after <<')
    for (const [key, value] of source.entries) if (!entries.has(key)) entries.set(key, value)
  }
  return mappingAt(place, entries)
}

export interface YamlFile {
  /** Null for an empty file. */
  readonly value: unknown
  /** The place of the value at a path, or else of the nearest value above it. */
  placeOf(path: readonly PropertyKey[]): Place
}

/**
 * Read one document as plain values.
 *
 * @throws {RefusedFile}
 */
export function readYaml(text: string, file: string, limits = YAML_LIMITS): YamlFile {
  const [tree = scalarAt({ file, line: 0 }, null), second] = parseDocuments(text, file, limits)
  if (second !== undefined) refuse(second, 'a second document begins here; expected only one')
  return { value: plainOf(tree), placeOf: path => ({ file, line: nearestTo(tree, path).line }) }
}

/** Write YAML without anchors and folded lines, so that a changed value is one changed line in a diff. */
export const writeYaml = (value: unknown): string => stringify(value, { aliasDuplicateObjects: false, lineWidth: 0 })
