/** The program behind `hivemind agent stop --guests`. It runs in the working directory of the role, and prints JSON. */
import { statSync } from 'node:fs'
import { shutDownGuests } from './shut-down.ts'

async function main(): Promise<void> {
  // The saved settings name modules to load. These must run with the rights of the role that saved them, not root's.
  const { uid, gid } = statSync('.')
  if (process.getuid?.() === 0 && uid !== 0) {
    process.setgroups?.([gid])
    process.setgid?.(gid)
    process.setuid?.(uid)
  }
  // Exit explicitly, because a team's driver may leave a handle open.
  process.stdout.write(`\n${JSON.stringify(await shutDownGuests())}`, () => process.exit())
}

if (process.argv[1] === import.meta.filename) await main()
