/** The settings of the role, in a file of its working directory: guests are shut down when no agent can tell them. */
import { readIfAny, replaceFileSync } from '@hivemind/system'
import { type Config, config } from '../config.ts'
import { unlessFull } from '../full-disk.ts'

const FILE = 'settings.json'

export function saveSettings ({ drivers, storages, shutdownSeconds }: Config): void {
  const text = JSON.stringify({ drivers, storages, shutdownSeconds })
  if (readIfAny(FILE) !== text) unlessFull(() => replaceFileSync(FILE, text))
}

export const readSettings = (): Config => config.parse(JSON.parse(readIfAny(FILE) ?? '{}'))
