/** The console of a lab, for as long as its command runs. */

import { spawn } from 'node:child_process'
import type { Server } from 'node:net'
import { networkInterfaces } from 'node:os'
import { shellWord } from '@hivemind/base'
import { type Context, socketAddr } from '@hivemind/command'
import { isOwnNetwork } from './own-network.ts'

/** Opens a port, hands the socket to its parent, and ends. */
const OPEN_PORT = `const server = require('node:net').createServer()
server.listen(0, '127.0.0.1', () => process.send('', server, () => process.exit()))`

/** Open the console and print its link. @returns that line, for screens that are redrawn; empty for JSON output */
export async function openLabConsole(context: Context, dataDir: string): Promise<string> {
  if (context.output.form !== 'table') return ''
  const line = await open(context, dataDir)
  context.progress.print(line)
  return line
}

async function open({ closing }: Context, dataDir: string): Promise<string> {
  const listen = isOwnNetwork(networkInterfaces()) ? await listenOutside() : 0
  if (listen === null) return `Console, in another terminal: hivemind ui --data-dir ${shellWord(dataDir)}`
  const { ConsoleProxy } = await import('@hivemind/command/console')
  const proxy = await ConsoleProxy.open({ addr: socketAddr(dataDir), credentials: {}, writes: false, listen })
  closing.push(() => proxy.close())
  return `Console: ${proxy.link}`
}

/** No browser reaches the network of a demo, so the port is opened in that of the shell. @returns null if that fails */
function listenOutside(): Promise<Server | null> {
  const words = [`--net=/proc/${process.ppid}/ns/net`, process.execPath, '--eval', OPEN_PORT]
  const child = spawn('nsenter', words, { stdio: ['ignore', 'ignore', 'ignore', 'ipc'] })
  return new Promise(resolve => {
    child.once('message', (_message, server) => resolve(server as Server))
    child.once('error', () => resolve(null)).once('close', () => resolve(null))
  })
}
