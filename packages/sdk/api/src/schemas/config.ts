/** Settings of the cluster. */
import * as z from 'zod'
import { written } from './envelope.ts'
import { index, time } from './primitive.ts'

export const setting = z.object({
  key: z.string(),
  value: z.string(),
  standard: z.string().meta({ description: 'The default value.' }),
  about: z.string(),
  expected: z.string().meta({ description: 'The valid values.' }),
  set: z.object({ index, at: time }).nullable().meta({
    description: 'The entry that set it; null while the default applies.'
  })
}).meta({ id: 'Setting' })
export type Setting = z.output<typeof setting>
export const settingWritten = written.extend({ key: z.string(), value: z.string() }).meta({ id: 'SettingWritten' })
