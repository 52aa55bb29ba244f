/** Gives the user's computer access to the cluster: opens the HTTPS ports of voters, and makes a token. */
import { parseHostPort, withPort } from '@hivemind/base'
import * as z from 'zod'
import { failure } from '../errors.ts'
import type { Machine, Tools } from '../machine/machine.ts'
import { quoted } from '../machine/ssh.ts'
import { API_PORT } from './firewall.ts'
import { TOKEN_DAYS } from './plan-text.ts'
import type { Setup } from './prepare.ts'

export interface OpenPort {
  /** The ID of its node. */
  readonly id: string
  /** Where the agent believes that it is reached. */
  readonly url: string
  /** Where this computer reaches it. */
  readonly addr: string
  readonly certificate?: string
}

export const itemOf = <Shape extends z.ZodRawShape>(shape: Shape) => z.object({ item: z.object(shape) })
export const withToken = itemOf({ token: z.string() })
const tokenNames = z.object({ items: z.array(z.object({ name: z.string() })) })
const httpsPort = itemOf({
  on: z.boolean(), listen: z.string(), url: z.string(), certificate: z.string(), pin: z.string(), problem: z.string()
})

/** @throws {HivemindError} HIVE_INSTALL_FAILED */
export async function openHttpsPort (machine: Machine, { ssh }: Tools): Promise<OpenPort> {
  const { item: before } = await machine.ask(['agent', 'https'], httpsPort)
  // This computer is known to reach the address of ssh, while that of the cluster may be private.
  const turnOn = ['agent', 'https', 'on', '--listen', withPort(machine.survey.sshAddress, API_PORT)]
  const { listen, url, certificate, pin, problem } = before.on ? before : (await machine.ask(turnOn, httpsPort)).item
  if (problem !== '') throw failure(`${machine.destination}: its HTTPS port is closed: ${problem}`)
  const { port } = parseHostPort(listen)
  if (machine.survey.hasUfw) await machine.change([`open_port ${port}/tcp`])
  const { item: { id } } = await machine.ask(['status'], itemOf({ id: z.string() }))
  // Without a pin, the certificate is that of an authority, and is valid only for the agent's own URL.
  if (pin === '') return { id, url, addr: url }
  return { id, url, addr: `https://${withPort(await ssh.hostOf(machine.destination), port)}`, certificate }
}

/** Create the token of this computer, in place of those of earlier runs. */
export async function replaceToken ({ gateway, request: { id, tokenName } }: Setup): Promise<string> {
  const { items } = await gateway.ask(['access-token', 'list'], tokenNames)
  const earlier = items.filter(({ name }) => name.endsWith(`-${id}`))
  return gateway.read(await gateway.change([
    // An interrupted run may still be at work, and create the token after the list was read.
    ...[...new Set([tokenName, ...earlier.map(({ name }) => name)])]
      .map(name => `hivemind access-token revoke ${quoted(name)} > /dev/null 2>&1 || :`),
    `hivemind access-token create ${quoted(tokenName)} --permission admin --ttl ${TOKEN_DAYS}d >&3`
  ]), withToken).item.token
}
