/** Where nginx accepts HTTPS, if the cluster has certificates. */
import { existsSync } from 'node:fs'
import { runSync } from '@hivemind/system'
import type { Config } from '../config.ts'
import { FILES } from '../nginx/files.ts'
import type { TlsSettings } from './config-lines.ts'

const DEFAULT_NAME = 'no certificate for this name'

export const httpsPortOf = ({ httpsPort }: Pick<Config, 'httpsPort'>): number =>
  httpsPort ?? (process.getuid?.() === 0 ? 443 : 8_443)

/**
 * @param listen - the addresses with the port, or why there are none
 * @returns the settings, or why HTTPS cannot be used on this node
 */
export function prepareTls (config: Config, listen: readonly string[] | string): TlsSettings | string {
  if (typeof listen === 'string') return `no HTTPS: ${listen}; the setting "httpsPort" has another port`
  try {
    createDefaultCertificate()
  } catch (error) { return `no HTTPS: openssl fails: ${(error as Error).message}` }
  return { listen, port: httpsPortOf(config) }
}

/** nginx needs one for clients that ask for no name, or for one without a certificate. */
export function createDefaultCertificate (): void {
  if (existsSync(FILES.defaultCertificate)) return
  runSync('openssl', [
    'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-days', '7300',
    '-subj', `/CN=${DEFAULT_NAME}`, '-keyout', FILES.defaultKey, '-out', FILES.defaultCertificate
  ])
}
