/**
 * Parses the TAP output of a run and counts tests: the innermost named blocks, not the assertions in them.
 *
 * A block that fails without a failing block inside counts as one failed test: a file that crashed, a timeout, a wrong
 * plan. So every failure is counted. Pure.
 */

export interface Failure {
  /** Names from the file down to the assertion. */
  readonly path: readonly string[]
  /** The details below the assertion, without indentation. */
  readonly detail: readonly string[]
}

export interface Totals {
  passed: number
  failed: number
  skipped: number
}

/** An event found in the output. */
export type TapEvent =
  | { readonly type: 'failure'; readonly failure: Failure }
  | { readonly type: 'skip'; readonly file: string; readonly reason: string }
  | { readonly type: 'file'; readonly name: string; readonly ok: boolean; readonly totals: Totals; readonly ms: number }

interface Block {
  name: string
  /** Number of inner blocks, including skipped ones; a block without any is a test. */
  blocks: number
  /** Whether a failure inside was already reported. */
  told: boolean
  /** Whether a failure inside was already counted as a failed test. */
  counted: boolean
}

interface Diagnosis {
  path: string[]
  rows: string[]
  margin: number
  open: boolean
}

export interface TapReader {
  readonly totals: Totals
  readonly blocks: Block[]
  /** Totals at the start of the current file. */
  before: Totals
  diagnosis: Diagnosis | undefined
}

const none = (): Totals => ({ passed: 0, failed: 0, skipped: 0 })

export const tapReader = (): TapReader => ({
  totals: none(),
  blocks: [],
  before: none(),
  diagnosis: undefined
})

const RESULT = /^( *)(not )?ok \d+(?: - (.*?))?(?: # time=([\d.]+)ms)?(?: # (?:SKIP|TODO)\b ?(.*))?$/
const OPENING = /^( *)# Subtest: (.*)$/
const LEVEL = 4

/** Parse one line. @returns its events in order; most lines have none */
export function readLine(reader: TapReader, line: string): TapEvent[] {
  const within = readDiagnosis(reader, line)
  if (within !== undefined) return within
  const opening = OPENING.exec(line)
  if (opening !== null) {
    open(reader, depthOf(opening[1]), opening[2] ?? '')
    return []
  }
  const result = RESULT.exec(line)
  return result === null ? [] : readResult(reader, result)
}

/** End of the output. @returns the failure whose details were still open */
export const readEnd = (reader: TapReader): TapEvent[] => flush(reader)

const depthOf = (spaces: string | undefined): number => Math.floor((spaces?.length ?? 0) / LEVEL)

/** Lines of the details of a failure. @returns undefined if the line does not belong to them */
function readDiagnosis(reader: TapReader, line: string): TapEvent[] | undefined {
  const { diagnosis } = reader
  if (diagnosis === undefined) return undefined
  const text = line.slice(diagnosis.margin)
  if (!diagnosis.open) {
    if (text.trim() !== '---') return flush(reader).concat(readLine(reader, line))
    diagnosis.open = true
    return []
  }
  if (text.trimEnd() === '...' && line.startsWith(' '.repeat(diagnosis.margin))) return flush(reader)
  diagnosis.rows.push(text)
  return []
}

function flush(reader: TapReader): TapEvent[] {
  const { diagnosis } = reader
  reader.diagnosis = undefined
  return diagnosis === undefined ? [] : [{ type: 'failure', failure: { path: diagnosis.path, detail: diagnosis.rows } }]
}

function open(reader: TapReader, depth: number, name: string): void {
  reader.blocks.length = Math.min(reader.blocks.length, depth)
  const parent = reader.blocks.at(-1)
  if (parent !== undefined) parent.blocks++
  reader.blocks.push({ name, blocks: 0, told: false, counted: false })
  if (depth === 0) reader.before = { ...reader.totals }
}

function readResult(reader: TapReader, result: RegExpExecArray): TapEvent[] {
  const [, spaces = '', not, name = '', time, skipReason] = result
  const depth = depthOf(spaces)
  const failed = not !== undefined && skipReason === undefined
  const closed = reader.blocks[depth]
  const outer = reader.blocks.slice(0, depth)
  // A block that never ended has left its failures open: they belong to this one.
  const told = reader.blocks.slice(depth).some(block => block.told)
  reader.blocks.length = Math.min(reader.blocks.length, depth)
  count(reader.totals, outer.at(-1), closed, skipReason !== undefined ? 'skipped' : failed ? 'failed' : 'passed')
  // A failure inside a block was reported at its own line.
  if (failed && !told) {
    const path = [...outer.map(block => block.name), name]
    reader.diagnosis = { path, rows: [], margin: spaces.length + 2, open: false }
  }
  if (skipReason !== undefined) return [{ type: 'skip', file: outer[0]?.name ?? name, reason: skipReason }]
  return depth === 0 && closed !== undefined ? [fileDone(reader, name, !failed, Number(time ?? 0))] : []
}

/** @param closed - the block that the result ends; undefined for an assertion */
function count(totals: Totals, parent: Block | undefined, closed: Block | undefined, result: keyof Totals): void {
  if (result === 'skipped') totals.skipped++
  else if (result === 'passed' && closed?.blocks === 0) totals.passed++
  else if (result === 'failed' && closed?.counted === false) totals.failed++
  if (parent === undefined) return
  if (result === 'skipped' && closed === undefined) parent.blocks++
  parent.told ||= result === 'failed'
  parent.counted ||= result === 'failed' && closed !== undefined
}

function fileDone(reader: TapReader, name: string, ok: boolean, ms: number): TapEvent {
  const { totals, before } = reader
  const own = {
    passed: totals.passed - before.passed,
    failed: totals.failed - before.failed,
    skipped: totals.skipped - before.skipped
  }
  return { type: 'file', name, ok, totals: own, ms }
}
