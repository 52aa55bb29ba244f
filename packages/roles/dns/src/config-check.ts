/**
 * Checks settings beyond their schema: the zone of the driver, and on a name server its address and its key files.
 *
 * A key file has the format of `tsig-keygen` and BIND (`key "name" { algorithm hmac-sha256; secret "…"; };`), or that
 * of knot and nsd (`key:` with `id:` or `name:`).
 */
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { hostBitsFlaw } from '@hivemind/contracts'
import { type ConfigCheck, decodeText } from '@hivemind/role'
import { type Config, listenAddressOf } from './config.ts'
import { type Key, keyFrom } from './tsig.ts'

/** @returns null. @throws {Error} what is wrong with the settings */
export async function checkConfig(
  config: Config,
  { self, runsHere, present, stored }: ConfigCheck<Config>
): Promise<null> {
  checkDriver(config)
  if (stored !== undefined) checkNetworks(config, stored)
  if (!runsHere) return null
  const listen = requireListenAddress(config, self.name)
  await readKeys(config)
  const inUse = present === null ? null : listenAddressOf(present, self.name)
  await checkAddress(listen, inUse?.port === listen.port)
  return null
}

function checkNetworks({ clients = [], transfer }: Config, stored: Config | null): void {
  const flaw = hostBitsFlaw(clients, stored?.clients) ?? hostBitsFlaw(transfer.allow, stored?.transfer.allow)
  if (flaw !== null) throw new Error(flaw)
}

export function checkDriver({ driver, zone, zones, reverse }: Config): void {
  if (driver.kind === 'update' && ![zone, ...zones, ...reverse].includes(driver.zone ?? zone))
    throw new Error(`the "driver" setting has zone ${driver.zone}, expected one of "zone", "zones" and "reverse"`)
}

export function requireListenAddress(config: Config, node: string): NonNullable<ReturnType<typeof listenAddressOf>> {
  const listen = listenAddressOf(config, node)
  if (listen === null) throw new Error(`the "listen" setting has no address for ${node} or "*"`)
  return listen
}

/** @param isOurs - whether the present name server uses the port, so that a conflict is expected */
async function checkAddress({ host, port }: { readonly host: string; readonly port: number }, isOurs: boolean) {
  const server = createServer()
  try {
    const listening = once(server, 'listening')
    server.listen(port, host)
    await listening
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    if (code === 'EADDRINUSE' && isOurs) return
    const advice = code === 'EADDRINUSE' && port === 53 ? RESOLVED_ADVICE : ''
    throw new Error(`cannot listen on ${host}:${port}: ${REASONS[code] ?? message}${advice}`)
  } finally {
    server.close()
  }
}

const RESOLVED_ADVICE = '; if that is systemd-resolved, see docs/how-to/dns.md#free-port-53'
const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'another program uses the port',
  EADDRNOTAVAIL: 'this node does not have the address',
  EACCES: 'the agent may not use ports below 1024; run it as root, or choose another port'
}

export interface Keys {
  readonly transfer: Key | null
  readonly update: Key | null
}

/** @throws {Error} when a key file cannot be read */
export async function readKeys({ transfer, driver }: Config): Promise<Keys> {
  return {
    transfer: await readKey(transfer.keyFile),
    update: driver.kind === 'update' ? await readKey(driver.keyFile) : null
  }
}

/** A quoted text, a comment, a bracket or a word. A secret may contain `//`. */
const TOKEN = /"([^"]*)"|\/\*[\s\S]*?\*\/|(?:\/\/|#).*|[{};]|[^\s{};"]+/g
/** Which field follows a word. */
const FIELDS: ReadonlyMap<string, 'name' | 'algorithm' | 'secret'> = new Map([
  ['key', 'name'],
  ['id:', 'name'],
  ['name:', 'name'],
  ['algorithm', 'algorithm'],
  ['algorithm:', 'algorithm'],
  ['secret', 'secret'],
  ['secret:', 'secret']
])

/** @throws {Error} what is wrong with the text */
export function parseKey(text: string): Key {
  const words = [...text.matchAll(TOKEN)]
    .filter(([word]) => !/^(?:\/\*|\/\/|#)/.test(word))
    .map(([word, quoted]) => quoted ?? word)
  const found = { name: [] as string[], algorithm: [] as string[], secret: [] as string[] }
  for (let index = 0; index < words.length; index++) {
    const field = FIELDS.get((words[index] as string).toLowerCase())
    if (field !== undefined) found[field].push(words[++index] ?? '')
  }
  for (const [field, { length }] of Object.entries(found)) {
    if (length !== 1)
      throw new Error(`expected one key in the format of tsig-keygen, found ${length === 0 ? 'no' : length} ${field}`)
  }
  const [name = '', algorithm = '', secret = ''] = Object.values(found).flat()
  return keyFrom(name, algorithm, secret)
}

/** @param path - empty for no key. @throws {Error} when the file cannot be read or has no valid key */
export async function readKey(path: string): Promise<Key | null> {
  if (path === '') return null
  const bytes = await readFile(path).catch((error: NodeJS.ErrnoException) => {
    const reason = error.code === 'ENOENT' ? 'it does not exist' : error.message
    throw new Error(`cannot read the key file ${path}: ${reason}`)
  })
  try {
    return parseKey(decodeText(bytes))
  } catch (error) {
    throw new Error(`${path}: ${(error as Error).message}`)
  }
}
