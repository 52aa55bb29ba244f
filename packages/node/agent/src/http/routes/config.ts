/** Routes of cluster-wide settings. */
import type { RouteName, Setting } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { defaultOf, errorFromCode, SETTINGS, type SettingKey, storedValue } from '@hivemind/control'
import { type Call, type Handler, list, one } from '../service.ts'
import { timeText } from '../../os/time.ts'
import { draft, proposeOne } from '../write-commands.ts'

export const listSettings: Handler<'config-list'> = call =>
  list(call, 'SettingList', (Object.keys(SETTINGS) as SettingKey[]).map(key => settingOf(call, key)))

function settingOf ({ node }: Pick<Call<RouteName>, 'node'>, key: SettingKey): Setting {
  const { about, expected } = SETTINGS[key]
  const standard = defaultOf(node.control(), key)
  const found = node.view().settings.find(({ id }) => id === key)
  const set = found === undefined ? null : { index: found.index, at: timeText(found.at) }
  return { key, value: found?.value ?? standard, standard, about, expected, set }
}

export const setSetting: Handler<'config-set'> = async call => {
  const { params: { name: key }, body: { value: given, reason } } = call
  const value = readValue(key, given)
  const written = await proposeOne(call, draft(call, 'setting-changed', { key, value }, { reason }))
  return one(call, 'SettingChanged', { ...written, key, value }, 'linearizable')
}

/** @throws {HivemindError} HIVE_SETTING_VALUE for a time that cannot be read */
function readValue (key: string, given: string): string {
  try {
    return storedValue(key, given)
  } catch (cause) {
    throw new HivemindError(errorFromCode('HIVE_SETTING_VALUE', `${key} must be ${(cause as Error).message}`))
  }
}

/** Reset a setting to its default. */
export const unsetSetting: Handler<'config-unset'> = async call => {
  const { params: { name: key }, query: { reason } } = call
  const written = await proposeOne(call, draft(call, 'setting-changed', { key, value: null }, { reason }))
  const value = Object.hasOwn(SETTINGS, key) ? defaultOf(call.node.control(), key as SettingKey) : ''
  return one(call, 'SettingChanged', { ...written, key, value }, 'linearizable')
}
