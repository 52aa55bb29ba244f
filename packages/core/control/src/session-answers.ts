/**
 * The answers of one session, in the order of their sequence numbers.
 *
 * Pure. A busy session has thousands of short-lived answers. They are stored as plain values in one array, which is
 * also the format in snapshots: as objects they would keep the garbage collector busy.
 */
import type { Epoch, Index, Term } from '@hivemind/base'

/** The answer to a command: its position in the log, and the error code if it was refused, or empty. */
export interface SessionAnswer {
  readonly index: Index
  readonly term: Term
  readonly epoch: Epoch
  readonly code: string
}

/** For each answer its sequence number, index, term, epoch and code; in snapshots of older releases a list of pairs. */
export type StoredAnswers =
  ReadonlyArray<number | string> | ReadonlyArray<readonly [sequence: number, answer: SessionAnswer]>

export const VALUES_PER_ANSWER = 5

/** Never empty once the session has started. */
export interface Answers {
  readonly values: Array<number | string>
  /** The place of the lowest sequence number; values before it have expired. */
  first: number
}

type Answered = readonly [sequence: number, answer: SessionAnswer]

export const answersOf = (stored: StoredAnswers): Answers => ({
  values: isRow(stored) ? [...stored] : stored.flatMap(valuesOf),
  first: 0
})

const isRow = (stored: StoredAnswers): stored is ReadonlyArray<number | string> => typeof stored[0] !== 'object'

const valuesOf = ([sequence, { index, term, epoch, code }]: Answered): ReadonlyArray<number | string> => [
  sequence,
  index,
  term,
  epoch,
  code
]

export const storedAnswers = ({ values, first }: Answers): StoredAnswers => values.slice(first)

export const countOf = ({ values, first }: Answers): number => (values.length - first) / VALUES_PER_ANSWER

export const lowestSequence = ({ values, first }: Answers): number => values[first] as number

/** Log index of the answer with the lowest sequence number. */
export const lowestIndex = ({ values, first }: Answers): number => values[first + 1] as number

export function findAnswer(answers: Answers, sequence: number): SessionAnswer | null {
  const place = placeOf(answers, sequence)
  return answers.values[place] === sequence ? answerAt(answers, place) : null
}

export function addAnswer(answers: Answers, sequence: number, { index, term, epoch, code }: SessionAnswer): void {
  const place = placeOf(answers, sequence)
  if (place === answers.values.length) answers.values.push(sequence, index, term, epoch, code)
  else answers.values.splice(place, 0, sequence, index, term, epoch, code)
}

/** Remove the answer with the lowest sequence number. The array is compacted when half of it has expired. */
export function takeLowest(answers: Answers): Answered {
  const taken = [lowestSequence(answers), answerAt(answers, answers.first)] as const
  answers.first += VALUES_PER_ANSWER
  if (answers.first * 2 >= answers.values.length) {
    answers.values.splice(0, answers.first)
    answers.first = 0
  }
  return taken
}

export function* eachAnswer(answers: Answers): Generator<Answered, void> {
  for (let place = answers.first; place < answers.values.length; place += VALUES_PER_ANSWER)
    yield [answers.values[place] as number, answerAt(answers, place)]
}

const answerAt = ({ values }: Answers, place: number): SessionAnswer => ({
  index: values[place + 1] as Index,
  term: values[place + 2] as Term,
  epoch: values[place + 3] as Epoch,
  code: values[place + 4] as string
})

/** The place of a sequence number, or where to insert it. Usually a new command has the highest one so far. */
function placeOf(answers: Answers, sequence: number): number {
  const { values, first } = answers
  const end = values.length
  if (end === first || (values[end - VALUES_PER_ANSWER] as number) < sequence) return end
  let from = 0
  let to = countOf(answers)
  while (from < to) {
    const middle = (from + to) >>> 1
    if ((values[first + middle * VALUES_PER_ANSWER] as number) < sequence) from = middle + 1
    else to = middle
  }
  return first + from * VALUES_PER_ANSWER
}
