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
  readonly certificate: string
}

export const itemOf = <Shape extends z.ZodRawShape>(shape: Shape) => z.object({ item: z.object(shape) })
export const withToken = itemOf({ token: z.string() })
const tokenNames = z.object({ items: z.array(z.object({ name: z.string() })) })
const httpsPort = itemOf({
  on: z.boolean(),
  listen: z.string(),
  url: z.string(),
  certificate: z.string(),
  pin: z.string(),
  problem: z.string(),
  turnedOff: z.boolean().optional()
})

/**
 * A port that is on stays as it is, and so do its rules in ufw, with which an admin may have restricted it.
 *
 * @param isSpare - set if the context works without this port, which then stays closed after `agent https off`
 * @returns the port, and whether an authority has signed its certificate
 * @throws {HivemindError} HIVE_INSTALL_FAILED
 */
export async function openHttpsPort(
  machine: Machine,
  { ssh }: Tools,
  { isSpare = false } = {}
): Promise<{ port: OpenPort; isSigned: boolean }> {
  const { item: before } = await machine.ask(['agent', 'https'], httpsPort)
  if (isSpare && before.turnedOff === true)
    throw failure('an admin has closed its HTTPS port. To open it, run there: hivemind agent https on')
  const { listen, url, certificate, pin, problem } = before.on ? before : (await turnOn(machine)).item
  if (problem !== '') throw failure(`${machine.destination}: its HTTPS port is closed: ${problem}`)
  const {
    item: { id }
  } = await machine.ask(['status'], itemOf({ id: z.string() }))
  const addr = `https://${withPort(await ssh.hostOf(machine.destination), parseHostPort(listen).port)}`
  return { port: { id, url, addr, certificate }, isSigned: pin === '' }
}

/** This is one step, so that an interruption does not leave the port on and ufw closed. */
const turnOn = async (machine: Machine) =>
  machine.read(
    await machine.change([
      // This computer is known to reach the address of ssh, while that of the cluster may be private.
      `hivemind agent https on --listen ${quoted(withPort(machine.survey.sshAddress, API_PORT))} >&3`,
      ...(machine.survey.hasUfw ? [`open_port ${API_PORT}/tcp`] : [])
    ]),
    httpsPort
  )

/** Create the token of this computer, in place of those of earlier runs. */
export async function replaceToken({ gateway, request: { id, tokenName } }: Setup): Promise<string> {
  const { items } = await gateway.ask(['access-token', 'list'], tokenNames)
  const earlier = items.filter(({ name }) => name.endsWith(`-${id}`))
  return gateway.read(
    await gateway.change([
      // An interrupted run may still be at work, and create the token after the list was read.
      ...[...new Set([tokenName, ...earlier.map(({ name }) => name)])].map(
        name => `hivemind access-token revoke ${quoted(name)} > /dev/null 2>&1 || :`
      ),
      `hivemind access-token create ${quoted(tokenName)} --permission admin --ttl ${TOKEN_DAYS}d >&3`
    ]),
    withToken
  ).item.token
}
