/**
 * Checks settings beyond their schema: the zone of the driver, and on a name server its address and its key files.
 */
import { once } from 'node:events'
import { createServer } from 'node:net'
import type { ConfigCheck } from '@hivemind/role'
import { type Config, listenAddressOf } from './config.ts'
import { readKey } from './key-file.ts'
import type { Key } from './tsig.ts'

/** @returns null. @throws {Error} what is wrong with the settings */
export async function checkConfig (
  config: Config, { self, runsHere, present }: ConfigCheck<Config>
): Promise<null> {
  checkDriver(config)
  if (!runsHere) return null
  const listen = requireListenAddress(config, self.name)
  await readKeys(config)
  const inUse = present === null ? null : listenAddressOf(present, self.name)
  await checkAddress(listen, inUse?.port === listen.port)
  return null
}

export function checkDriver ({ driver, zone, zones, reverse }: Config): void {
  if (driver.kind === 'update' && ![zone, ...zones, ...reverse].includes(driver.zone ?? zone))
    throw new Error(`the setting "driver" has zone ${driver.zone}, expected one of "zone", "zones" and "reverse"`)
}

export function requireListenAddress (config: Config, node: string): NonNullable<ReturnType<typeof listenAddressOf>> {
  const listen = listenAddressOf(config, node)
  if (listen === null) throw new Error(`the setting "listen" has no address for ${node} or "*"`)
  return listen
}

/** @param isOurs - whether the present name server uses the port, so that a conflict is expected */
async function checkAddress ({ host, port }: { readonly host: string, readonly port: number }, isOurs: boolean) {
  const server = createServer()
  try {
    const listening = once(server, 'listening')
    server.listen(port, host)
    await listening
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    if (code === 'EADDRINUSE' && isOurs) return
    throw new Error(`cannot listen on ${host}:${port}: ${REASONS[code] ?? message}`)
  } finally { server.close() }
}

const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'another program uses the port',
  EADDRNOTAVAIL: 'this node does not have the address',
  EACCES: 'the agent may not use ports below 1024; run it as root, or choose another port'
}

export interface Keys { readonly transfer: Key | null, readonly update: Key | null }

/** @throws {Error} when a key file cannot be read */
export async function readKeys ({ transfer, driver }: Config): Promise<Keys> {
  return {
    transfer: await readKey(transfer.keyFile), update: driver.kind === 'update' ? await readKey(driver.keyFile) : null
  }
}
