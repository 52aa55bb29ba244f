/** What a check is, how it words its findings, and how a list of checks is run. Pure. */

import type { Consequence, Warning, WarningKind } from '@hivemind/contracts'
import type { Loss } from '@hivemind/role'
import { someOf } from '../lists.ts'
import {
  type Change,
  type ChangeWith,
  changesScale,
  isFirstStart,
  isRefresh,
  type Origin,
  writesRelease
} from './change.ts'

export interface Check {
  readonly run: (change: Change) => readonly Consequence[]
  /**
   * Who may read what it finds. `may-change` excludes a caller who lacks the rights for the application, and
   * `accepted` a caller whose order is refused for any reason. A hidden refusal still refuses.
   */
  readonly shownTo: 'anybody' | 'may-change' | 'accepted' | 'admin'
  /** The orders that it lets pass although they meet its condition. */
  readonly except?: readonly Origin[]
  /** The orders that it lets pass if they write no release, and the present one has had its first start. */
  readonly exceptOnceStarted?: readonly Origin[]
}

/** A check that `onlyFor` has limited to some orders. */
type Limited = Check['run'] & { readonly isLimited: true }

/**
 * A check of who may order a change. It can only name the orders that it lets pass, so it also holds for a kind of
 * order that is added later.
 */
export interface PermissionCheck extends Check {
  readonly run: Check['run'] & { readonly isLimited?: never }
}

type Lines = string | readonly string[]
type Warnings = Warning | readonly Warning[]

const consequencesOf = (kind: Consequence['kind'], field: Consequence['field'], lines: Lines): Consequence[] =>
  [lines].flat().map(text => ({ kind, field, text }))

export const refuse = (lines: Lines): Consequence[] => consequencesOf('refusal', 'refusals', lines)
export const requireAdmin = (reasons: Lines): Consequence[] => consequencesOf('needs-admin', 'needsAdmin', reasons)
/** Each line completes "this deletes ...". */
export const announceDeletion = (lines: Warnings): Consequence[] => consequencesOf('deletes', 'losses', lines)
/** Each line completes "this ...". */
export const announce = (kind: WarningKind, lines: Warnings): Consequence[] =>
  consequencesOf(kind, 'announcements', lines)
/** The order is refused unless its request accepts each of these. */
export const requireConsent = (losses: Loss | readonly Loss[]): Consequence[] =>
  [losses].flat().map(({ text, ...loss }) => ({
    kind:
      loss.kind === 'opens' || loss.kind === 'reveals' ? 'opens' : loss.kind === 'deletes' ? 'deletes' : 'unprotects',
    field: 'announcements',
    text,
    loss
  }))
/** Each line is a whole sentence. */
export const warn = (kind: WarningKind, lines: Warnings): Consequence[] => consequencesOf(kind, 'warnings', lines)
export const note = (lines: Lines): Consequence[] => consequencesOf('note', 'notes', lines)

const hasPart = <Part extends keyof Change>(change: Change, part: Part): change is ChangeWith<Part> =>
  change[part] !== undefined

const namedLike = ({ name }: { readonly name: string }, run: Check['run']): Check['run'] =>
  Object.defineProperty(run, 'name', { value: name })

/** A check of a part that only some changes have finds nothing in the others. It keeps the name of its function. */
function ofPart<Part extends keyof Change>(part: Part, applies: (change: ChangeWith<Part>) => boolean = () => true) {
  return (run: (change: ChangeWith<Part>) => readonly Consequence[]): Check['run'] =>
    namedLike(run, change => (hasPart(change, part) && applies(change) ? run(change) : []))
}

export const ofRelease = ofPart('release')
export const ofNewRelease = ofPart('release', writesRelease)
export const ofRestore = ofPart('restore')
export const ofRefresh = ofPart('restore', isRefresh)
export const ofRun = ofPart('run')
export const ofVariables = ofPart('variables')

/** A kind of order, or something that several kinds can do. */
type Occasion = Origin | 'new release' | 'first start' | 'new scale' | 'refresh'

function isOccasion(occasion: Occasion, change: Change): boolean {
  switch (occasion) {
    case 'new release':
      return writesRelease(change)
    case 'first start':
      return isFirstStart(change)
    case 'new scale':
      return changesScale(change)
    case 'refresh':
      return isRefresh(change)
    default:
      return change.origin === occasion
  }
}

/** The check finds nothing on other occasions. It keeps the name of its function. */
export function onlyFor(occasions: readonly Occasion[], run: Check['run']): Limited {
  const limited = namedLike(run, change => (occasions.some(one => isOccasion(one, change)) ? run(change) : []))
  return Object.assign(limited, { isLimited: true } as const)
}

function isExcepted({ except = [], exceptOnceStarted = [] }: Check, change: Change): boolean {
  if (except.includes(change.origin)) return true
  return exceptOnceStarted.includes(change.origin) && !writesRelease(change) && !change.before.awaitsFirstStart
}

export const textsIn = (field: Consequence['field'], consequences: readonly Consequence[]): string[] =>
  consequences.filter(one => one.field === field).map(({ text }) => text)

const isRefusal = ({ kind }: Consequence): boolean => kind === 'refusal'

export interface Judgement {
  /** What the caller may read, each once, in the order of the checks. */
  readonly consequences: readonly Consequence[]
  readonly mayChange: boolean
  readonly isRefused: boolean
}

export function judge(change: Change, checks: readonly Check[]): Judgement {
  const {
    app,
    caller: { isAdmin },
    changed
  } = change
  const results = checks
    .filter(check => !isExcepted(check, change))
    .map(({ run, shownTo }) => ({ shownTo, found: run(change) }))
  const all = results.flatMap(({ found }) => found)

  const reasons = textsIn('needsAdmin', all)
  const mayChange = isAdmin || reasons.length === 0
  const isAccepted = mayChange && !all.some(isRefusal)
  const mayRead = { anybody: true, 'may-change': mayChange, accepted: isAccepted, admin: isAdmin }
  const shown = results.filter(({ shownTo }) => mayRead[shownTo]).flatMap(({ found }) => found)

  if (changed && !mayChange) shown.unshift(...refuse(`only an admin may change ${app}: ${someOf(reasons)}`))
  if (changed && !isAccepted && !shown.some(isRefusal))
    shown.unshift(...refuse(`only an admin may see why ${app} cannot be changed in this way`))
  const consequences = [...new Map(shown.map(one => [`${one.kind} ${one.text}`, one])).values()]
  return { consequences, mayChange, isRefused: shown.some(isRefusal) }
}
