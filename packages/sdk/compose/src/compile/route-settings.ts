/** The settings of a route under `x-hivemind`. Their keys are the options of `hivemind route add`. */
import { type ApplicationSettings, checkedSettings } from '@hivemind/contracts'
import type { Value } from './value.ts'

const text = (value: Value): unknown => value.text()

const KEYS: Readonly<Record<string, readonly [field: keyof ApplicationSettings, read: (value: Value) => unknown]>> = {
  response_timeout: ['timeoutSeconds', value => value.seconds()],
  max_body: ['bodyMiB', value => value.mebibytes()],
  allow: ['allow', value => value.oneOrMore().flatMap(item => item.text() ?? [])],
  cache: ['cache', text],
  rate: ['rate', text],
  rate_by: ['rateBy', text],
  burst: ['burst', value => value.number()],
  sticky: ['sticky', value => value.choice({ none: 'none', cookie: 'cookie', address: 'address' })],
  streaming: ['streaming', value => value.flag()],
  protocol: ['protocol', value => value.choice({ http: 'http', grpc: 'grpc' })],
  https: ['https', value => value.choice({ redirect: 'redirect', on: 'on', off: 'off' })]
}

export const SETTING_KEYS: readonly string[] = Object.keys(KEYS)

/** Each is checked by itself, so that an error has the line of its key. */
export function routeSettingsOf (mapping: Value): ApplicationSettings {
  return Object.fromEntries(Object.entries(KEYS).flatMap(([key, [field, read]]) => {
    const value = mapping.get(key)
    const setting = value.isGiven ? read(value) : undefined
    return setting === undefined ? [] : Object.entries(value.checked(checkedSettings, { [field]: setting }) ?? {})
  }))
}
