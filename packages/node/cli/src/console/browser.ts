/** Opens a link in the browser of the desktop. */
import { spawn } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { type Context, temporaryDirectory } from '@hivemind/command'

/** Other accounts can read the arguments of a program, so the browser gets a private file that leads to the link. */
export function openInBrowser ({ io: { env }, closing }: Pick<Context, 'io' | 'closing'>, link: string): void {
  if (!env['DISPLAY'] && !env['WAYLAND_DISPLAY']) return
  const directory = temporaryDirectory('ui', homedir())
  closing.push(() => rmSync(directory, { recursive: true, force: true }))
  const file = join(directory, 'console.html')
  writeFileSync(file, `<!doctype html><meta http-equiv="refresh" content="0; url=${link}">\n`, { mode: 0o600 })
  // Without the program, the printed link is enough.
  spawn('xdg-open', [file], { stdio: 'ignore', detached: true, env }).on('error', () => {}).unref()
}
