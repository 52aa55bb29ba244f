/** The address of an agent's API, from options or the environment. */
import { HivemindError, parseHostPort } from '@hivemind/base'
import { errorOf } from './errors.ts'

/** Name of the Unix socket in a data directory. */
export const SOCKET_NAME = 'agent.sock'

export type Address =
  | { readonly type: 'unix'; readonly path: string }
  | { readonly type: 'tcp' | 'https'; readonly host: string; readonly port: number }

export interface AddressChoice {
  readonly addr?: string | undefined
  readonly dataDirectory?: string | undefined
}

/**
 * Find the address of the API: `addr`, else the data directory's socket, else HIVEMIND_ADDR, else the
 * socket in HIVEMIND_DATA_DIR.
 *
 * @returns `unix:///path/agent.sock` or `http://host:port`
 * @throws {HivemindError} HIVE_API_ADDRESS when none is set
 */
export function resolveAddress(choice: AddressChoice = {}, environment: NodeJS.ProcessEnv = process.env): string {
  if (choice.addr) return choice.addr
  if (choice.dataDirectory) return socketAddress(choice.dataDirectory)
  if (environment['HIVEMIND_ADDR']) return environment['HIVEMIND_ADDR']
  if (environment['HIVEMIND_DATA_DIR']) return socketAddress(environment['HIVEMIND_DATA_DIR'])
  throw new HivemindError(
    errorOf('HIVE_API_ADDRESS', 'neither an API address nor a data directory was given', {
      hint: 'Use --data-dir or --addr, or set HIVEMIND_DATA_DIR or HIVEMIND_ADDR.'
    })
  )
}

/** Address of the agent with this data directory. */
export const socketAddress = (dataDirectory: string): string =>
  `unix://${dataDirectory.replace(/(.)\/+$/, '$1')}/${SOCKET_NAME}`

/**
 * Parse an address: `unix:///path/agent.sock` or the path alone, `https://host:port`, `http://host:port` or
 * `host:port`.
 *
 * @throws {HivemindError} HIVE_API_ADDRESS
 */
export function parseAddress(text: string): Address {
  const given = text.trim()
  const [, path = ''] = /^(?:unix:\/\/)?(\/.+)$/.exec(given) ?? /^unix:\/\/(.+)$/.exec(given) ?? []
  if (path !== '') return { type: 'unix', path }
  const [, scheme, address] = /^(?:(https?):\/\/)?([^/]+)\/?$/i.exec(given) ?? []
  try {
    if (scheme?.toLowerCase() === 'https') return { type: 'https', ...parseHostPort(address ?? given, 443) }
    return { type: 'tcp', ...parseHostPort(address ?? given, scheme === undefined ? null : 80) }
  } catch (cause) {
    const expected = `unix:///path/${SOCKET_NAME} or https://host:port`
    const message = `"${text}" is not an API address; expected ${expected}, with ${(cause as Error).message}`
    throw new HivemindError(errorOf('HIVE_API_ADDRESS', message), { cause })
  }
}
