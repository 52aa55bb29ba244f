/** Where nginx accepts HTTPS, if the cluster has certificates. */
import { existsSync, readFileSync } from 'node:fs'
import { portProblem } from '@hivemind/role'
import { runSync } from '@hivemind/system'
import { addressOf, type Config } from '../config.ts'
import { FILES } from '../nginx/files.ts'
import type { TlsSettings } from './config-lines.ts'

const DEFAULT_NAME = 'no certificate for this name'

export const httpsPortOf = ({ httpsPort }: Pick<Config, 'httpsPort'>): number =>
  httpsPort ?? (process.getuid?.() === 0 ? 443 : 8_443)

/**
 * @param listen - the addresses for HTTP, with the port
 * @returns the settings, or why HTTPS cannot be used on this node
 */
export async function prepareTls (
  config: Config, node: string, listen: readonly string[]
): Promise<TlsSettings | string> {
  const port = httpsPortOf(config)
  const isOurs = existsSync(FILES.config) && readFileSync(FILES.config, 'utf8').includes(`:${port} ssl`)
  const problem = await portProblem(port, addressOf(config, node), isOurs)
  if (problem !== null) return `no HTTPS: ${problem}; the setting "httpsPort" has another port`
  try {
    createDefaultCertificate()
  } catch (error) { return `no HTTPS: openssl fails: ${(error as Error).message}` }
  return { listen: listen.map(one => one.replace(/\d+$/, String(port))), port }
}

/** nginx needs one for clients that ask for no name, or for one without a certificate. */
export function createDefaultCertificate (): void {
  if (existsSync(FILES.defaultCertificate)) return
  runSync('openssl', [
    'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-days', '7300',
    '-subj', `/CN=${DEFAULT_NAME}`, '-keyout', FILES.defaultKey, '-out', FILES.defaultCertificate
  ])
}
