/**
 * `hivemind ui`: serves the web console on a loopback port, and opens it in the browser of the desktop.
 *
 * Browsers warn about the certificate that an agent makes for itself. This command needs none from a CA: it accepts
 * only the certificate that its context knows. Its sessions end with it, so a new start needs the new link.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { EXIT } from '@hivemind/base'
import { type Context, defineCommand, destinationOf, temporaryDirectory, usageError } from '@hivemind/command'

const PORT_MAX = 65_535

export const ui = defineCommand({
  name: 'ui',
  about: 'Open the web console (dashboard), until Ctrl-C.',
  details:
    'The command serves the console on 127.0.0.1, prints a link, and opens it if there is a desktop. Anyone with the ' +
    'link can use the console while the command runs. It is read-only, unless you add --write; ' +
    'then each link works once, and the command prints the next one.',
  examples: ['hivemind ui', 'hivemind ui --context prod --write', 'hivemind ui --port 7480 --no-open'],
  operands: [],
  options: {
    write: { kind: 'flag', about: 'Allow changes from the console, with your permissions.' },
    port: { kind: 'count', value: 'PORT', default: '0', about: 'Port on 127.0.0.1; 0 selects a free one.' },
    'no-open': { kind: 'flag', about: 'Only print the link.' }
  },
  async run({ options: { write: writes, port, 'no-open': isOnlyPrinted } }, context) {
    const { location, io, output, progress } = context
    if (port > PORT_MAX) throw usageError(`--port must be 0 to ${PORT_MAX}; found ${port}`)
    const { ConsoleProxy } = await import('@hivemind/command/console')
    const {
      item: { node, actor }
    } = await (await context.client()).call('access-show', { query: { route: 'change-follow' } })
    const { addr, ...credentials } = await destinationOf(location, io.env, context.globals.timeout, io.stop)
    const onLink = (next: string): void => progress.print(`The link has been used. To sign in again: ${next}`)
    const proxy = await ConsoleProxy.open({ addr, credentials, writes, listen: port, onLink })
    context.closing.push(() => proxy.close())
    const { link } = proxy
    output.show({ kind: 'Console', item: { link, node, writes }, text: () => link })
    const rights = writes ? `with the rights of ${actor}` : 'read-only (--write allows changes)'
    if (output.form === 'table') progress.hint(`the console of ${node}, ${rights}; Ctrl-C closes it`)
    if (!isOnlyPrinted && output.style.width !== null) openInBrowser(context, link)
    if (!io.stop.aborted) await once(io.stop, 'abort')
    return EXIT.ok
  }
})

/** Other accounts can read the arguments of a program, so the browser gets a private file that leads to the link. */
function openInBrowser({ io: { env }, closing }: Pick<Context, 'io' | 'closing'>, link: string): void {
  const isMac = process.platform === 'darwin'
  const hasDesktop = isMac ? !env['SSH_CONNECTION'] : Boolean(env['DISPLAY'] || env['WAYLAND_DISPLAY'])
  if (!hasDesktop) return
  const directory = temporaryDirectory('ui', homedir())
  closing.push(() => rmSync(directory, { recursive: true, force: true }))
  const file = join(directory, 'console.html')
  writeFileSync(file, `<!doctype html><meta http-equiv="refresh" content="0; url=${link}">\n`, { mode: 0o600 })
  // Without the program, the printed link is enough.
  spawn(isMac ? 'open' : 'xdg-open', [file], { stdio: 'ignore', detached: true, env })
    .on('error', () => {})
    .unref()
}
