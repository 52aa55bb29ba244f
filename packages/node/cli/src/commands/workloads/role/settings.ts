/** `--set KEY=VALUE` and `--unset KEY`: changes single settings of a role. */
import type { Role } from '@hivemind/api'
import {
  announcementsIn,
  canonical,
  type DeclaredImpact,
  didYouMean,
  HivemindError,
  parseJson,
  relayedWarnings
} from '@hivemind/base'
import { shippedRoleAt } from '@hivemind/catalogue'
import { type Context, parsedBy, usageError } from '@hivemind/command'
import {
  announce,
  canAsk,
  confirm,
  parseJsonObject,
  parsePairs,
  splitWords,
  tryAccepting
} from '@hivemind/command/input'
import { isRow } from '@hivemind/command/roles'
import { amountOf } from '../../../role-commands/options.ts'
import type { NextVersion as Written } from '../../../roles/version-forecast.ts'

type Settings = Role['config']

export const setOption = {
  kind: 'text',
  value: 'KEY=VALUE',
  repeats: true,
  about: 'One setting: text, a number, a comma-separated list, or JSON. Use dots for nested fields, as in smtp.host.'
} as const

interface SettingOptions {
  readonly config: string | undefined
  readonly set: readonly string[] | undefined
  readonly unset?: string | undefined
}

/**
 * The settings that the options give; undefined if they give none.
 *
 * @param base - what --set and --unset change, unless --config replaces it
 */
export function settingsOf(
  { config, set, unset }: SettingOptions,
  source: Role['source'],
  base: Settings = {}
): Settings | undefined {
  if (config === undefined && set === undefined && unset === undefined) return undefined
  let settings: unknown = config === undefined ? base : parseJsonObject(config)
  for (const key of splitWords(unset ?? '')) {
    if (valueAt(settings, key) === undefined) throw usageError(`--unset ${key}: the role has no such setting`)
    settings = withValue(settings, key.split('.'), undefined)
  }
  for (const [key, text] of Object.entries(parsePairs('--set', set ?? []))) {
    const type = shippedRoleAt(source)?.settings.find(({ name }) => name === key)?.type ?? typeOf(valueAt(base, key))
    settings = withValue(
      settings,
      key.split('.'),
      parsedBy(`--set ${key}`, () => readValue(key, text, type))
    )
  }
  return settings as Settings
}

/** The lists that a shipped role has chosen itself when it was first enabled, such as a limit on its clients. */
export const initialSettings = (source: Role['source'], given: Settings = {}, written: Settings = {}): string[] =>
  (shippedRoleAt(source)?.settings ?? [])
    .filter(one => one.default === undefined && Array.isArray(written[one.name]) && given[one.name] === undefined)
    .map(({ name }) => `${name}=${String(written[name])}`)

const valueAt = (settings: unknown, key: string): unknown =>
  key
    .split('.')
    .reduce((inner, name) => (isRow(inner) && Object.hasOwn(inner, name) ? inner[name] : undefined), settings)

/** @param value - undefined to remove it */
function withValue(settings: unknown, [name, ...rest]: readonly string[], value: unknown): unknown {
  if (name === undefined) return value
  if (settings != null && !isRow(settings))
    throw usageError(
      `${JSON.stringify(settings)} has no setting "${name}"`,
      'Give the whole value, as JSON if necessary.'
    )
  const entries = new Map(Object.entries(isRow(settings) ? settings : {}))
  entries.set(name, withValue(entries.get(name), rest, value))
  return Object.fromEntries([...entries].filter(([, one]) => one !== undefined))
}

/** Guess the type of a setting from its present value, for a team's role, which the catalogue does not describe. */
const typeOf = (present: unknown): string =>
  typeof present === 'string'
    ? 'text'
    : Array.isArray(present)
      ? `list of ${typeOf(present[0] ?? '')}`
      : typeof present === 'number'
        ? 'number'
        : ''

function readValue(key: string, text: string, type: string): unknown {
  if (type === 'text') return text
  if (/^\s*(\{|\[(?![\da-f]*:))/i.test(text)) return jsonOf(text)
  if (type.startsWith('list') && text !== 'null')
    return splitWords(text).map(word => (/^list of (whole )?number/.test(type) ? amountOf(key, word) : word))
  if (/^(whole )?number/.test(type) && text !== 'null') return amountOf(key, text)
  try {
    return parseJson(text)
  } catch {
    return text
  }
}

function jsonOf(text: string): unknown {
  try {
    return parseJson(text)
  } catch (cause) {
    throw new SyntaxError(`valid JSON: ${(cause as Error).message}`)
  }
}

/** The fields with which a request is only tried. */
export interface TrialFields {
  readonly dryRun?: true
  readonly accept?: string[]
}

const tryWrite = async <Reply>(write: (fields: TrialFields) => Promise<Reply>) =>
  await tryAccepting(async accept => await write({ dryRun: true, ...(accept && { accept }) }))

/**
 * Write settings. With --set they are tried first, since a role may ignore a mistyped name. If all settings are
 * replaced, it says which ones return to their defaults, and asks about that on a terminal.
 *
 * @param before - the present settings of the role that the reply names, if the write replaces them all
 * @param forecast - what the role says that the write takes away; it gets the role as it was tried, if it was
 */
export async function writeSettings<Reply extends { readonly item: { readonly role: Written } }>(
  context: Context,
  options: SettingOptions & { readonly 'dry-run': boolean; readonly yes?: boolean },
  before: (role: string) => Settings | undefined,
  write: (fields: TrialFields) => Promise<Reply>,
  forecast: (tried: Written | undefined) => Promise<readonly DeclaredImpact[]>
): Promise<Reply> {
  const { config, set = [], unset = '', 'dry-run': dryRun } = options
  const keys = Object.keys(parsePairs('--set', set))
  const asks = options.yes === false && !dryRun && canAsk(context)
  const trial = keys.length > 0 || dryRun || asks ? await tryWrite(write) : null
  const tried = trial?.result
  const kept = tried?.item.role.config
  const ignored = keys.find(key => kept !== undefined && valueAt(kept, key) === undefined)
  if (ignored !== undefined)
    throw usageError(`the role has no setting ${ignored}${didYouMean(ignored, Object.keys(kept ?? {}))}`)
  const given = config === undefined ? [] : Object.keys(parseJsonObject(config))
  const named = new Set([...given, ...[...keys, ...splitWords(unset)].map(key => key.split('.')[0])])
  const lostBy = ({ name, config: after }: Written): Array<[string, unknown]> =>
    Object.entries(after === undefined ? {} : (before(name) ?? {})).filter(
      ([key, value]) => !named.has(key) && canonical(value) !== canonical(after?.[key] ?? null)
    )
  const role = tried?.item.role
  const resets =
    asks && role !== undefined
      ? resetText(
          role.name,
          lostBy(role).map(([key]) => key)
        )
      : []
  const foreseen = [...(await forecast(role)), ...(trial?.losses ?? [])]
  await announce(context, foreseen, { yes: !asks || resets.length > 0, dryRun })
  await confirm(context, resets.length === 0, role?.name ?? '', resets.join('; and '))
  const reply = dryRun && tried !== undefined ? tried : await write({})
  // A script enables a new role without a trial, which would load its code a second time.
  const said = announcementsIn(foreseen)
  const unsaid = relayedWarnings(reply.item.role.warnings).filter(one => !said.includes(one))
  await announce(context, unsaid, { yes: true })
  for (const [key, value] of lostBy(reply.item.role))
    context.progress.hint(
      `(the setting ${key} was ${JSON.stringify(value)}, and ${dryRun ? 'would get' : 'gets'} its default)`
    )
  return reply
}

const resetText = (role: string, keys: readonly string[]): readonly string[] =>
  keys.length === 0 ? [] : [`reset these settings of ${role}: ${keys.join(', ')}`]

/** Try a write only to see what it takes away. If it is refused, the write itself reports that. */
export const tryQuietly = async (
  { name, version }: Role,
  write: (fields: TrialFields) => Promise<{ readonly item: { readonly role: Written } }>
): Promise<Written> =>
  await tryWrite(write).then(
    ({ result }) => result.item.role,
    (error: unknown) => {
      if (error instanceof HivemindError) return { name, version }
      throw error
    }
  )
