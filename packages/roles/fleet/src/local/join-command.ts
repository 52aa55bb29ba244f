/**
 * Extracts the peers and the token of `hivemind join` from user data, so that the provider `local` need not run it.
 * Pure.
 */
import { parseHostPort } from '@hivemind/role'

export interface JoinCommand {
  readonly peers: readonly string[]
  readonly token: string
}

const COMMAND = /^[^#\n]*\bhivemind join ((?:[^\s-]\S* )+)--token (\S+)/m
const LOCALHOST = /^(127\.\d+\.\d+\.\d+|::1)$/

/**
 * @param loopback - other addresses at which only this computer reaches itself
 * @returns why there is none that this provider can use, as text
 */
export function joinIn(userData: string, loopback: ReadonlySet<string>): JoinCommand | string {
  const [, operands, token] = COMMAND.exec(userData) ?? []
  if (operands === undefined || token === undefined)
    return 'the user data has no line "hivemind join PEER... --token TOKEN"'
  const peers = operands.trim().split(' ')
  const other = peers.find(peer => !isLocalhost(peer) && !loopback.has(hostOf(peer)))
  if (other === undefined) return { peers, token }
  return `works only for a cluster on one computer, whose voters listen on its loopback interface; found ${other}`
}

/**
 * Whether a peer has a loopback address. Each network namespace has its own, so such a peer cannot be reached from
 * there.
 */
export const isLocalhost = (peer: string): boolean => LOCALHOST.test(hostOf(peer))

function hostOf(peer: string): string {
  try {
    return parseHostPort(peer).host
  } catch {
    return ''
  }
}
