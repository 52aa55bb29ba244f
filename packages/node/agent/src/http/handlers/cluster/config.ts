/** The handlers for the cluster-wide settings. */
import type { Setting } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { defaultOf, errorFromCode, SETTINGS, type SettingKey, storedValue } from '@hivemind/control'
import { timeText } from '../../../os/time.ts'
import { type AnyCall, type HandlersOf, list, one } from '../../call/call.ts'
import { draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'

export const handlers: HandlersOf<'config'> = {
  'config-list'(call) {
    return list(
      call,
      'SettingList',
      (Object.keys(SETTINGS) as SettingKey[]).map(key => settingOf(call, key))
    )
  },

  async 'config-set'(call) {
    const {
      params: { name: key },
      body: { value: given, reason }
    } = call
    const value = readValue(key, given)
    const written = await proposeOne(call, draft(call, 'setting-changed', { key, value }, { reason }))
    await waitForApplied(call, written.index)
    return one(call, 'SettingChanged', { ...written, key, value }, 'linearizable')
  },

  /** Reset a setting to its default. */
  async 'config-unset'(call) {
    const {
      params: { name: key },
      query: { reason }
    } = call
    const written = await proposeOne(call, draft(call, 'setting-changed', { key, value: null }, { reason }))
    await waitForApplied(call, written.index)
    const value = Object.hasOwn(SETTINGS, key) ? defaultOf(call.node.control(), key as SettingKey) : ''
    return one(call, 'SettingChanged', { ...written, key, value }, 'linearizable')
  }
}

function settingOf({ node }: Pick<AnyCall, 'node'>, key: SettingKey): Setting {
  const { about, expected } = SETTINGS[key]
  const standard = defaultOf(node.control(), key)
  const found = node.view().settings.find(({ id }) => id === key)
  const set = found === undefined ? null : { index: found.index, at: timeText(found.at) }
  return { key, value: found?.value ?? standard, standard, about, expected, set }
}

/** @throws {HivemindError} HIVE_SETTING_VALUE for a time that cannot be read */
function readValue(key: string, given: string): string {
  try {
    return storedValue(key, given)
  } catch (cause) {
    throw new HivemindError(errorFromCode('HIVE_SETTING_VALUE', `${key} must be ${(cause as Error).message}`))
  }
}
