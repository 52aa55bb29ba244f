/**
 * Settings of the whole cluster.
 *
 * Pure. A value is stored as text, with times as release 0.1.0 reads them: `72h`. It is parsed when it is needed.
 */
import { type ErrorDetails, type Index, type NodeId, parseDuration } from '@hivemind/base'
import type { Change } from './effect.ts'
import type { Draft, EntryBodies, EnvelopeOf } from './entries/envelope.ts'
import { errorOf } from './errors.ts'
import { type Control, isUnreachable } from './state.ts'
import { drop, put } from './state-hash.ts'

/**
 * What happens to a member that stays unreachable: `keep` leaves it to an operator, `never` forbids even an operator to
 * remove it while it is unreachable, and `remove` lets the leader remove it after a time.
 */
export type FailedPolicy =
  { readonly type: 'keep' } | { readonly type: 'never' } | { readonly type: 'remove'; readonly afterMs: number }

/** `rejoin` archives the old state and joins again; `stop` leaves that to an operator. */
export type StalePolicy = 'rejoin' | 'stop'
const STALE: ReadonlySet<string> = new Set<StalePolicy>(['rejoin', 'stop'])

interface SettingDefinition {
  readonly defaultValue: string
  readonly about: string
  /** The end of a sentence that starts with `expected`. */
  readonly expected: string
  readonly holds: (value: string) => boolean
}

export type SettingKey = 'members.failed' | 'members.stale' | 'members.write' | 'tasks.keep' | 'lite.access'

/** Every setting of this release, by key. */
export const SETTINGS: { readonly [Key in SettingKey]: SettingDefinition } = {
  'members.failed': {
    defaultValue: 'keep',
    about: 'What happens to a member that stays unreachable.',
    expected: 'keep, never, or remove-after=TIME with a TIME from 1s to 365d, such as remove-after=72h',
    holds: value => readFailedPolicy(value) !== null
  },
  'members.stale': {
    defaultValue: 'rejoin',
    about: 'What a node does that returns with the state of an earlier epoch. A voter always stops.',
    expected: 'rejoin or stop',
    holds: value => STALE.has(value)
  },
  'members.write': {
    defaultValue: 'own',
    about: 'What a member that does not vote may write by itself.',
    expected: 'own or all',
    holds: value => value === 'own' || value === 'all'
  },
  'tasks.keep': {
    defaultValue: '7d',
    about: 'How long a finished task is kept. Beyond a thousand, the oldest are dropped earlier.',
    expected: 'a time from 1s to 365d, such as 12h',
    holds: value => storedMs(value) !== null
  },
  'lite.access': {
    defaultValue: 'everyone',
    about: 'Which accounts of a node see status, nodes and health with hivemind-lite.',
    expected: 'everyone or owner',
    holds: value => value === 'everyone' || value === 'owner'
  }
}

const UNITS_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 }
const AFTER_MS_MAX = 365 * 86_400_000

/** Milliseconds of `90s`, `5m`, `72h`, `7d`; null for anything else, and for more than a year. */
function storedMs(value: string): number | null {
  const [, count = '', unit = ''] = /^([1-9]\d{0,7})([smhd])$/.exec(value) ?? []
  const ms = Number(count) * (UNITS_MS[unit] ?? 0)
  return ms > 0 && ms <= AFTER_MS_MAX ? ms : null
}

/** The largest unit without a fraction, as in `3d`. */
function storedTime(ms: number): string {
  const [unit, each] = Object.entries(UNITS_MS).findLast(([, size]) => ms % size === 0) ?? ['s', 1_000]
  return `${ms / each}${unit}`
}

/**
 * The value that is stored for what an operator wrote, such as `3d` for `3 days`. A value without a time stays as it
 * is.
 *
 * @throws {SyntaxError} for a time that cannot be read; its message completes "it must be"
 */
export function storedValue(key: string, given: string): string {
  const value = given.trim()
  if (!isKnown(key) || SETTINGS[key].holds(value)) return value
  if (key === 'tasks.keep') return storedTime(parseDuration(value))
  const [, time] = /^remove-after\s*=(.+)$/i.exec(value) ?? []
  if (time !== undefined) return `remove-after=${storedTime(parseDuration(time))}`
  return value.toLowerCase()
}

/** @returns null for an invalid policy */
export function readFailedPolicy(value: string): FailedPolicy | null {
  if (value === 'keep' || value === 'never') return { type: value }
  const [, time = ''] = /^remove-after=(.+)$/.exec(value) ?? []
  const afterMs = storedMs(time)
  return afterMs === null ? null : { type: 'remove', afterMs }
}

/** The actor of the first entry, as release 0.1.0 wrote it. */
const FIRST_ACTOR = 'operator'

/** Since release 0.1.3, the reason of the first entry is this text and the version. It never changes. */
export const CREATED_BY = 'the cluster was created by release'

/** The default of a cluster. An upgrade neither takes rights from its members nor gives any to accounts. */
export function defaultOf({ epochs: [first] }: Pick<Control, 'epochs'>, key: SettingKey): string {
  if (key === 'members.write' && first?.actor === FIRST_ACTOR) return 'all'
  if (key === 'lite.access' && first?.reason.startsWith(CREATED_BY) !== true) return 'owner'
  return SETTINGS[key].defaultValue
}

/** The current value, or the default. */
export const settingOf = (control: Pick<Control, 'settings' | 'epochs'>, key: SettingKey): string =>
  control.settings.get(key)?.value ?? defaultOf(control, key)

export const failedPolicy = (control: Pick<Control, 'settings' | 'epochs'>): FailedPolicy =>
  readFailedPolicy(settingOf(control, 'members.failed')) ?? { type: 'keep' }

export const stalePolicy = (control: Pick<Control, 'settings' | 'epochs'>): StalePolicy =>
  settingOf(control, 'members.stale') === 'stop' ? 'stop' : 'rejoin'

export const tasksKeepMs = (control: Pick<Control, 'settings' | 'epochs'>): number =>
  storedMs(settingOf(control, 'tasks.keep')) ?? AFTER_MS_MAX

const isKnown = (key: string): key is SettingKey => Object.hasOwn(SETTINGS, key)

export function checkSettingChanged({ key, value }: EntryBodies['setting-changed']): ErrorDetails | null {
  if (!isKnown(key)) return errorOf('HIVE_SETTING_UNKNOWN', `there is no setting "${key}", expected one of ${keys()}`)
  if (value === null || SETTINGS[key].holds(value)) return null
  return errorOf('HIVE_SETTING_VALUE', `${key} is ${JSON.stringify(value)}, expected ${SETTINGS[key].expected}`)
}

const keys = (): string => Object.keys(SETTINGS).join(', ')

/** Whether an entry changes a certain setting. */
export const changesSetting =
  (key: SettingKey) =>
  ({ type, body }: Pick<Draft, 'type' | 'body'>): boolean =>
    type === 'setting-changed' && (body as { readonly key?: unknown }).key === key

export function applySettingChanged(
  control: Control,
  { body: { key, value }, at }: EnvelopeOf<'setting-changed'>,
  index: Index
): readonly Change[] {
  if (value === null) drop(control, 'settings', key)
  else put(control, 'settings', key, { id: key, value, index, at })
  return []
}

/** With `never`, an unreachable member cannot be removed. */
export function checkFailedPolicy(control: Control, id: NodeId): ErrorDetails | null {
  const known = control.members.get(id)
  if (known === undefined || !isUnreachable(control, id) || failedPolicy(control).type !== 'never') return null
  return errorOf('HIVE_MEMBER_KEPT', `"${known.name}" is unreachable, and members.failed is "never"`)
}
