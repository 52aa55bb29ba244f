/**
 * Client sessions, for exactly-once semantics: a repeated command gets its first answer and changes nothing. Thesis
 * 6.3.
 *
 * Pure. A session starts with its first command. What expires depends on the log alone, never on a clock, so it is the
 * same on every replica:
 * - in each session, the answers with the lowest sequence numbers beyond `sessionAnswersMax`;
 * - in all sessions, answers more than `answersReach` entries back in the log. Each entry has one answer at most, so
 *   this bounds their memory to about 40 MB, whatever clients do. At full speed it takes 15 s, and a client retries for
 *   10 s by default;
 * - beyond `sessionsMax`, the session whose last command is furthest back in the log;
 * - beyond `producerSessionsMax`, the same among the sessions of one producer, so that it cannot displace all.
 *
 * The window: a client may have at most `sessionAnswersMax` commands outstanding, from its oldest unanswered sequence
 * number to its newest. Within the window no command expires before it is applied. Outside of it, or after
 * `answersReach` further entries, a command may get HIVE_SESSION_FORGOTTEN, and it is unknown whether it was applied.
 *
 * A session that expired as a whole leaves no trace, so a repeated command would be applied again. That takes
 * `sessionsMax` other sessions between a command and its repetition. So a client must keep one session, not create one
 * for each command.
 */
import { type ErrorDetails, LIMITS } from '@hivemind/base'
import type { Draft } from './entries/envelope.ts'
import { errorOf } from './errors.ts'
import {
  addAnswer,
  answersOf,
  countOf,
  eachAnswer,
  findAnswer,
  lowestIndex,
  lowestSequence,
  type SessionAnswer,
  takeLowest
} from './session-answers.ts'
import type { Control, Session } from './state.ts'
import { excludeAnswer, excludeFloor, includeAnswer, includeFloor, rowStartsOf } from './state-hash.ts'
import { PRODUCERS_SINCE } from './stored.ts'

/** How often old answers are dropped within `answersReach` entries. */
const SWEEPS = 100

/** The part of a producer's session that names its token. The API accepts no session with a colon from any client. */
const PRODUCER_PREFIX = /^producer:[0-9a-f]{20}:/

/** The name of a session that belongs to a producer's token. Both arguments are hexadecimal hashes. */
export const producerSession = (token: string, session: string): string =>
  `producer:${token.slice(0, 20)}:${session.slice(0, 32)}`

/** The first answer to a command; null when it was never applied, or its answer has expired. */
export function previousAnswer(control: Control, session: string, sequence: number): SessionAnswer | null {
  const answers = control.sessions.get(session)?.answers
  return answers === undefined ? null : findAnswer(answers, sequence)
}

/** An error for a command that is too old to tell whether it was applied. */
export function checkSessionWindow(
  control: Control,
  { session, sequence }: Pick<Draft, 'session' | 'sequence'>
): ErrorDetails | null {
  const known = session === '' ? undefined : control.sessions.get(session)
  if (known === undefined) return null
  const { floor, answers } = known
  // Its answer would be the first to expire, so the command is from outside the window.
  const late = countOf(answers) >= LIMITS.sessionAnswersMax && sequence < lowestSequence(answers)
  if (sequence > floor && !late) return null
  const through = `remembers no commands up to ${late ? lowestSequence(answers) - 1 : floor}`
  return errorOf('HIVE_SESSION_FORGOTTEN', `session ${session} ${through}, and this one is ${sequence}`)
}

/** Store an answer; drop the oldest answer and the least recently used session beyond the limits. */
export function rememberAnswer(control: Control, name: string, sequence: number, answer: SessionAnswer): void {
  const session = control.sessions.get(name) ?? openSession(control, name)
  // Insert it again, so that the order of the map is the order of last use, unless it is the last one already.
  if (session.lastIndex !== answer.index - 1) {
    control.sessions.delete(name)
    control.sessions.set(name, session)
  }
  session.lastIndex = answer.index
  addAnswer(session.answers, sequence, answer)
  control.answerCount++
  includeAnswer(control, session, sequence, answer)
  if (countOf(session.answers) > LIMITS.sessionAnswersMax) forgetLowest(control, session)
  if (control.sessions.size > LIMITS.sessionsMax) evictSession(control, control.sessions.values().next().value)
}

/** Before a producer gets a session beyond its share, drop its least recently used one. */
function keepProducerShare(control: Control, name: string): void {
  const [prefix] = PRODUCER_PREFIX.exec(name) ?? []
  if (prefix === undefined || !control.releases.has(PRODUCERS_SINCE)) return
  const own = [...control.sessions.values()].filter(session => session.name.startsWith(prefix))
  if (own.length >= LIMITS.producerSessionsMax) evictSession(control, own[0])
}

function openSession(control: Control, name: string): Session {
  keepProducerShare(control, name)
  const session: Session = {
    name,
    lastIndex: control.appliedIndex,
    floor: 0,
    answers: answersOf([]),
    rowStarts: rowStartsOf(name)
  }
  includeFloor(control, session)
  return session
}

/**
 * Now and then, drop all answers that are too far back in the log. Otherwise every client of a large fleet could keep
 * thousands long after it needs them. The last answer of a session stays.
 */
export function expireAnswers(control: Control): void {
  if (control.appliedIndex % Math.ceil(LIMITS.answersReach / SWEEPS) !== 0) return
  const through = control.appliedIndex - LIMITS.answersReach
  for (const session of control.sessions.values())
    while (lowestIndex(session.answers) <= Math.min(through, session.lastIndex - 1)) forgetLowest(control, session)
}

function forgetLowest(control: Control, session: Session): void {
  const [sequence, answer] = takeLowest(session.answers)
  control.answerCount--
  excludeAnswer(control, session, sequence, answer)
  excludeFloor(control, session)
  session.floor = sequence
  includeFloor(control, session)
}

function evictSession(control: Control, session: Session | undefined): void {
  if (session === undefined) return
  for (const [sequence, answer] of eachAnswer(session.answers)) excludeAnswer(control, session, sequence, answer)
  excludeFloor(control, session)
  control.answerCount -= countOf(session.answers)
  control.sessions.delete(session.name)
}
