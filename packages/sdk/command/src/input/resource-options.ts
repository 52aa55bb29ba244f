/** Options for resources: definition, tags, keys and parent. */
import type { Resource } from '@hivemind/api'
import { usageError } from '../options.ts'
import { parseJsonObject } from './text.ts'

export const selectorOption = {
  kind: 'text',
  short: 'l',
  value: 'SELECTOR',
  repeats: ',',
  about: 'Filter by tags: key=value, key!=value, key or !key, separated by commas.'
} as const

export const resourceOptions = {
  definition: { kind: 'text', short: 'd', value: 'JSON', about: 'Definition: a JSON object, or @FILE.' },
  tags: {
    kind: 'text',
    value: 'TAGS',
    repeats: ',',
    about: 'Tags, such as zone=ams,env=prod. They replace all existing tags.'
  },
  keys: {
    kind: 'text',
    value: 'KEYS',
    repeats: ',',
    about: 'Unique keys, such as ip-10.0.0.5,port-a/8080. They replace all existing keys.'
  },
  parent: { kind: 'text', value: 'NAME', about: 'Node or resource it belongs to; an empty string for none.' }
} as const

/** The fields that were given. */
export function resourceFieldsOf(
  options: { readonly [Name in keyof typeof resourceOptions]?: string | undefined }
): Partial<Pick<Resource, 'definition' | 'tags' | 'keys' | 'parent'>> {
  const { definition, tags, keys, parent } = options
  return {
    ...(definition === undefined ? {} : { definition: parseJsonObject(definition) }),
    ...(tags === undefined ? {} : { tags: parseTags(splitWords(tags)) }),
    ...(keys === undefined ? {} : { keys: splitWords(keys) }),
    ...(parent === undefined ? {} : { parent })
  }
}

export const splitWords = (text: string): string[] =>
  text
    .split(',')
    .map(word => word.trim())
    .filter(word => word !== '')

/** Parse `KEY=VALUE` and `KEY`. @throws {HivemindError} HIVE_CLI_USAGE for a key with two values */
export const parseTags = (tags: readonly string[]): Record<string, string> =>
  parsePairs(
    'tag',
    tags.map(tag => (tag.includes('=') ? tag : `${tag}=`))
  )

/** Parse `KEY=VALUE`. @throws {HivemindError} HIVE_CLI_USAGE for any other word, or a key with two values */
export function parsePairs(what: string, words: readonly string[]): Record<string, string> {
  const read = new Map<string, string>()
  for (const word of words) {
    const at = word.indexOf('=')
    if (at < 1) throw usageError(`${what} must be KEY=VALUE; found "${word}"`)
    const key = word.slice(0, at)
    const value = word.slice(at + 1)
    if ((read.get(key) ?? value) !== value)
      throw usageError(`${what} ${key} has two values: "${read.get(key)}" and "${value}"`)
    read.set(key, value)
  }
  return Object.fromEntries(read)
}
