/** The program behind `hivemind agent stop --guests`. It runs in the working directory of the role, and prints JSON. */
import { statSync } from 'node:fs'
import { shutDownGuests } from './shut-down.ts'

async function main (): Promise<void> {
  // The files there name modules, so they get the rights of the role that wrote them, and no more.
  const { uid, gid } = statSync('.')
  if (process.getuid?.() === 0 && uid !== 0) {
    process.setgroups?.([gid])
    process.setgid?.(gid)
    process.setuid?.(uid)
  }
  // The driver of a team may leave something open.
  process.stdout.write(`\n${JSON.stringify(await shutDownGuests())}`, () => process.exit())
}

if (process.argv[1] === import.meta.filename) await main()
