/**
 * Losses: the data, events, protection or secrets that a change would take away. A change is refused unless its request
 * accepts each of its losses by name. Roles, the agent and the command line all decide that with `refusedLosses`.
 *
 * Pure.
 */
import { type ErrorDetails, errorFactory, HivemindError } from '../error.ts'
import { errors } from '../errors.ts'

export const LOSS_KINDS = ['deletes', 'skips', 'repeats', 'opens', 'unprotects', 'reveals'] as const
export type LossKind = (typeof LOSS_KINDS)[number]

/** Something that exists now, and that a change ends. An interruption or a cost is not a loss. */
export interface Loss {
  readonly kind: LossKind
  /** The object, without a count, an index or the number of a replica, so that a script can name it in advance. */
  readonly name: string
  /** Completes "this ...", such as "removes the password of shop.example.com". */
  readonly text: string
  /** The application or source of the object. Its name covers all losses of a kind if there are more than 20. */
  readonly group?: string | undefined
  /** A sentence that says how to keep the thing. */
  readonly remedy?: string | undefined
}

/** An effect of a change. A string completes "this ...", and is only announced. */
export type Impact = string | Loss

export const LOSS_LIMITS = {
  /** With more losses of one kind, they are listed and accepted by their groups. */
  namedMax: 20,
  /** Losses in one error. The rest appear once these are accepted. */
  listedMax: 100,
  nameCharactersMax: 400,
  textCharactersMax: 600,
  acceptedMax: 10_000
} as const

/** Any other character could end an item of a list, or mean something to a shell. */
const UNSAFE_CHARACTER = /[^\w.@/:*+=%-]/gu

const safeName = (name: string): string =>
  name
    .toWellFormed()
    .replaceAll(UNSAFE_CHARACTER, character => Buffer.from(character).toString('hex').replaceAll(/../g, '%$&'))
    .slice(0, LOSS_LIMITS.nameCharactersMax)

/** The word with which a request accepts a loss, such as `opens:shop.example.com`. */
export const lossId = ({ kind, name }: Pick<Loss, 'kind' | 'name'>): string => `${kind}:${safeName(name)}`

export const lossesIn = (impacts: readonly Impact[]): Loss[] => impacts.filter(impact => typeof impact !== 'string')

export const announcementsIn = <Text extends string>(impacts: ReadonlyArray<Text | Loss>): Text[] =>
  impacts.filter(impact => typeof impact === 'string')

/** Put the losses that have no group into this one. */
export const inGroup = (group: string, losses: readonly Loss[]): Loss[] =>
  losses.map(loss => ({ ...loss, group: loss.group ?? group }))

/** Read a loss that another program has sent, and shorten its texts. @returns null if the value is not a loss */
export function readLoss(value: unknown): Loss | null {
  const { kind: given, name, text, group, remedy } = Object(value) as Partial<Record<keyof Loss, unknown>>
  const kind = LOSS_KINDS.find(one => one === given)
  if (kind === undefined || typeof name !== 'string' || name === '' || typeof text !== 'string') return null
  const shorten = (long: string): string => long.slice(0, LOSS_LIMITS.textCharactersMax).toWellFormed()
  return {
    kind,
    name: safeName(name),
    text: shorten(text),
    ...(typeof group === 'string' && group !== '' && { group: safeName(group) }),
    ...(typeof remedy === 'string' && remedy !== '' && { remedy: shorten(remedy) })
  }
}

/** The losses that `accept` does not cover, each once. A word of `accept` that matches nothing is ignored. */
export function refusedLosses(losses: readonly Loss[], accept: Iterable<string> = []): Loss[] {
  const accepted = new Set(accept)
  const distinct = Map.groupBy(losses, lossId).values().map(mergeTexts)
  return [...Map.groupBy(distinct, ({ kind }) => kind).values()].flatMap(ofKind => {
    const refused = ofKind.filter(loss => !accepted.has(lossId(loss)))
    if (ofKind.length <= LOSS_LIMITS.namedMax) return refused
    return [...Map.groupBy(refused, ({ group }) => group)].flatMap(([name, members]) => {
      const [first] = members
      if (name === undefined || first === undefined) return members
      if (accepted.has(lossId({ kind: first.kind, name }))) return []
      if (members.length === 1) return members
      return { ...first, name, text: `affects ${members.length} objects; for example, it ${first.text}` }
    })
  })
}

/** One word accepts all losses that have it, so the user must read about each of them. */
const mergeTexts = (same: readonly Loss[]): Loss => ({
  ...(same[0] as Loss),
  text: [...new Set(same.map(({ text }) => text))].join(', and ')
})

/** Remedies may share a sentence, which a hint has only once. */
const SENTENCE_BREAK = /(?<=\.) (?=[A-Z])/

const errorOf = errorFactory(errors)

/**
 * @param refused - the result of `refusedLosses`, which is not empty
 * @param howToAccept - the last sentence of the hint
 */
export function lossRefusal(
  refused: readonly Loss[],
  howToAccept: string = errors.HIVE_LOSS_REFUSED.hint
): ErrorDetails {
  const losses = refused.flatMap(({ group: _group, ...loss }) => readLoss(loss) ?? [])
  const more = losses.length > 1 ? ` (and ${losses.length - 1} more)` : ''
  const remedies = [...new Set(losses.flatMap(({ remedy }) => remedy ?? []))].slice(0, 3)
  return errorOf('HIVE_LOSS_REFUSED', `this would lose something: it ${losses[0]?.text}${more}`, {
    hint: [...new Set(remedies.flatMap(remedy => remedy.split(SENTENCE_BREAK))), howToAccept].join(' '),
    losses
  })
}

/** @throws {HivemindError} HIVE_LOSS_REFUSED unless `accept` covers all losses */
export function checkAccepted(losses: readonly Loss[], accept: Iterable<string> = []): void {
  const refused = refusedLosses(losses, accept)
  if (refused.length > 0) throw new HivemindError(lossRefusal(refused.slice(0, LOSS_LIMITS.listedMax)))
}

/** The losses for which a request was refused; empty for any other error. */
export const lossesOfError = (error: unknown): readonly Loss[] =>
  error instanceof HivemindError ? (error.details.losses ?? []) : []
