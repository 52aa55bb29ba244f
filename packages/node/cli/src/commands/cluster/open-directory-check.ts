/** Whether other accounts could replace the data directory, and so the settings of an agent. */
import { existsSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { openPlaces } from '@hivemind/api/open-permissions'
import type { Row } from '@hivemind/command/health'

export function openDirectoryRows (dataDir: string): readonly Row[] {
  if (!existsSync(dataDir)) return []
  return openPlaces(dirname(resolve(dataDir)), statSync(dataDir).uid).map(({ path, remedy }) =>
    ['directory above', 'warning', `other accounts can change ${path}, and so replace ${dataDir}`, `Run: ${remedy}`])
}
