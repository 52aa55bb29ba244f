/**
 * Linearizability checker: whether some sequential order explains a history. Wing & Gong 1993, with Lowe's memoization
 * (2017).
 *
 * Pure. Each operation takes effect at one moment between its call and its return; an unanswered one may take effect at
 * any later moment, or never. States that were tried with the same set of finished operations are skipped. An operation
 * that may come next and changes nothing is taken at once, because it would fit anywhere else as well; so many
 * concurrent reads cost no search.
 */

/** An operation with its arguments and its result. */
export interface Operation<Call> {
  readonly call: Call
  /** Start and end on a common clock; the end is infinite if no answer came. */
  readonly from: number
  readonly to: number
}

/** The sequential specification. `step` returns null if the call cannot have this result in this state. */
export interface Model<State, Call> {
  readonly initial: State
  readonly step: (state: State, call: Call) => State | null
  /** Equal keys are equal states. */
  readonly key: (state: State) => string
}

/** @returns whether some order explains the history */
export function isLinearizable<State, Call>(
  model: Model<State, Call>,
  history: ReadonlyArray<Operation<Call>>
): boolean {
  const operations = [...history].sort((one, other) => one.from - other.from)
  const search = { model, operations, done: new Uint8Array(operations.length), from: 0, tried: new Set<string>() }
  return explain(search, model.initial)
}

interface Search<State, Call> {
  readonly model: Model<State, Call>
  readonly operations: ReadonlyArray<Operation<Call>>
  readonly done: Uint8Array
  /** All operations before this one are done. */
  from: number
  readonly tried: Set<string>
}

/** A decision: which operation took effect, in which state, and whether it was the only option. */
interface Choice<State> {
  readonly at: number
  readonly before: State
  readonly only: boolean
}

/** Depth first with an explicit stack, since histories are longer than the call stack. */
function explain<State, Call>(search: Search<State, Call>, initial: State): boolean {
  const choices: Array<Choice<State>> = []
  let state = initial
  let from = 0
  for (;;) {
    const next = findNext(search, state, from)
    if (next === 'all done') return true
    if (next !== null) {
      choices.push({ at: next.at, before: state, only: next.state === state })
      search.done[next.at] = 1
      state = next.state
      from = 0
      continue
    }
    const last = undo(search, choices)
    if (last === undefined) return false
    state = last.before
    from = last.at + 1
  }
}

/** Undo decisions back to one with another option. */
function undo<State>(
  search: Pick<Search<State, unknown>, 'done' | 'from'>,
  choices: Array<Choice<State>>
): Choice<State> | undefined {
  let last = choices.pop()
  for (; last !== undefined; last = choices.pop()) {
    search.done[last.at] = 0
    search.from = Math.min(search.from, last.at)
    if (!last.only) break
  }
  return last
}

/** The next operation, at `from` or later, that may take effect now. */
function findNext<State, Call>(
  search: Search<State, Call>,
  state: State,
  from: number
): { readonly at: number; readonly state: State } | 'all done' | null {
  const { model, operations, done, tried } = search
  while (done[search.from] === 1) search.from++
  const first = search.from
  // An operation that returned comes before those that began later.
  let limit = Number.POSITIVE_INFINITY
  let stop = first
  for (let one = operations[first]; one !== undefined && one.from <= limit; one = operations[++stop])
    if (done[stop] === 0) limit = Math.min(limit, one.to)
  if (limit === Number.POSITIVE_INFINITY) return 'all done' // The rest was never answered.
  for (let at = Math.max(first, from); at < stop; at++) {
    const one = operations[at]
    const after = one === undefined || done[at] === 1 ? null : model.step(state, one.call)
    if (after === null) continue
    if (after === state) return { at, state }
    done[at] = 1
    const key = `${first} ${done.subarray(first, stop).join('')} ${model.key(after)}`
    done[at] = 0
    if (tried.has(key)) continue
    tried.add(key)
    return { at, state: after }
  }
  return null
}
