/** What `hivemind image import` does for the manifest and images of release 0.1.1, which stored archives whole. */
import type { HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { sendCommand } from '@hivemind/command/roles'

const SHOW = { name: 'image show', ask: 'image-show', reads: true, fields: [] } as const

/** Whether an upload in layers has failed only because the cluster needs the image as one file. */
export async function needsWholeArchive(context: Context, name: string, { code }: HivemindError): Promise<boolean> {
  // These mean that the upgrade from 0.1.1 is not finished.
  if (['HIVE_UPGRADE_PENDING', 'HIVE_ROLE_ASK'].includes(code)) return true
  return code === 'HIVE_ROLE_DECLINED' && (await isUsedWhole(context, name))
}

/**
 * Whether guests use an image of that name that is stored as one file, as release 0.1.1 stored archives. Split into
 * layers, the same archive would get another hash, and an image that is in use cannot be replaced.
 */
async function isUsedWhole(context: Context, name: string): Promise<boolean> {
  const reply = await sendCommand(context, 'placement', SHOW, { name }, { on: undefined }).catch(() => null)
  if (reply?.type !== 'reply') return false
  const { layers = [], guests = [] } = reply.reply.item.answer as Partial<Record<string, readonly string[]>>
  return layers.length === 0 && guests.length > 0
}
