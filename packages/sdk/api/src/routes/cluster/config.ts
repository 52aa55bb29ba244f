/** The routes for the cluster-wide settings. */
import * as z from 'zod'
import { list, one, written } from '../../schemas/envelope.ts'
import { byName, index, reason, reasonQuery, time } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'

const setting = z
  .object({
    key: z.string(),
    value: z.string(),
    standard: z.string().meta({ description: 'The default value.' }),
    about: z.string(),
    expected: z.string().meta({ description: 'The valid values.' }),
    set: z.object({ index, at: time }).nullable().meta({
      description: 'The entry that set it; null while the default applies.'
    })
  })
  .meta({ id: 'Setting' })
export type Setting = z.output<typeof setting>

const settingWritten = written.extend({ key: z.string(), value: z.string() }).meta({ id: 'SettingWritten' })

export const routes = {
  'config-list': {
    about: 'List the settings of the cluster.',
    method: 'GET',
    path: '/v1/config',
    permission: 'viewer',
    response: list('SettingList', setting),
    errors: []
  },

  'config-set': {
    about: 'Change a setting of the cluster.',
    method: 'POST',
    path: '/v1/config/{name}',
    permission: 'admin',
    params: byName,
    body: z.strictObject({ value: z.string().min(1).max(256), reason: reason.optional() }),
    response: one('SettingChanged', settingWritten),
    errors: LEADER_ERRORS
  },

  'config-unset': {
    about: 'Reset a setting to its default.',
    method: 'DELETE',
    path: '/v1/config/{name}',
    permission: 'admin',
    params: byName,
    query: reasonQuery,
    response: one('SettingChanged', settingWritten),
    errors: LEADER_ERRORS
  }
} as const satisfies Routes
