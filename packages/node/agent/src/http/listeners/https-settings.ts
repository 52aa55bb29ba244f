/** The settings of the HTTPS port, in `https.json` of the data directory; without the file it is closed. */

import { existsSync, readFileSync } from 'node:fs'
import { errorOf } from '@hivemind/api/internal'
import { decodeText, HivemindError, parseHostPort, parseJson, withPort } from '@hivemind/base'
import { renameDurably } from '@hivemind/system'
import { networksOf } from '../../os/networks.ts'
import type { CertificateFiles } from './https-certificate.ts'

export { isWithin, networksOf } from '../../os/networks.ts'

export interface HttpsSettings {
  /** `host:port`. */
  readonly listen: string
  /** Null for the certificate that the agent makes for itself. */
  readonly files: CertificateFiles | null
  /** Networks from where metrics and health are read without a token, such as `10.0.0.0/8`. */
  readonly monitors: readonly string[]
}

export interface SettingsDirectory {
  file(name: string): string
  writeFile(name: string, content: string): void
}

const FILE = 'https.json'
/**
 * Left by `agent https off`, so that `setup` can tell a port that an admin has closed from one that was never open. It
 * keeps the last settings, if there were any.
 */
const OFF_FILE = 'https.off'

export const wasTurnedOff = (directory: SettingsDirectory): boolean =>
  existsSync(directory.file(OFF_FILE)) && !existsSync(directory.file(FILE))

/** @returns null when the port is off. @throws {HivemindError} HIVE_API_BAD_REQUEST for a file that was damaged */
export function readHttpsSettings(directory: SettingsDirectory): HttpsSettings | null {
  const path = directory.file(FILE)
  return existsSync(path) ? settingsIn(path) : null
}

/** @returns the settings that the port had when it was turned off; null if there are none that can be used */
export function formerHttpsSettings(directory: SettingsDirectory): HttpsSettings | null {
  try {
    return wasTurnedOff(directory) ? settingsIn(directory.file(OFF_FILE)) : null
  } catch {
    return null
  }
}

function settingsIn(path: string): HttpsSettings {
  try {
    const { listen, files = null, monitors } = parseJson(decodeText(readFileSync(path))) as HttpsSettings
    const { host, port } = parseHostPort(listen)
    networksOf(monitors)
    return { listen: withPort(host, port), files, monitors }
  } catch (cause) {
    const message = `${path} cannot be used: ${(cause as Error).message}`
    const hint = 'Open the port again with: hivemind agent https on.'
    throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', message, { hint }), { cause })
  }
}

export function writeHttpsSettings(directory: SettingsDirectory, settings: HttpsSettings | null): void {
  if (settings !== null) directory.writeFile(FILE, `${JSON.stringify(settings, null, 2)}\n`)
  else if (existsSync(directory.file(FILE))) renameDurably(directory.file(FILE), directory.file(OFF_FILE))
  else if (!wasTurnedOff(directory)) directory.writeFile(OFF_FILE, '')
}
