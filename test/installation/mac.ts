/**
 * An admin's laptop that resembles a Mac as far as Linux can: every Node reports the platform `darwin` and loads no
 * native module, `/proc` is empty, and `PATH` has only node, npm, ssh and `open`. The kernel and the disk are Linux's.
 */
import { type ChildProcess, execFile } from 'node:child_process'
import { realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { findProgram } from '@hivemind/system'
import { quoted } from '../../packages/sdk/installer/src/machine/ssh.ts'
import type { CommandResult } from '../rig/index.ts'

/** Root would otherwise look for an agent in /var/lib/hivemind of this machine. */
const HIDE_LINUX = 'mount -t tmpfs none /var/lib && mount -t tmpfs none /proc && exec env -i "$@"'

interface Running {
  readonly child: ChildProcess
  readonly ended: Promise<CommandResult>
}

export class Mac {
  readonly home: string
  /** Another name of the file that `open` was given. */
  readonly opened: string
  readonly #preload: string

  /** @param home - that of `SshMachines`, which has the admin's key and ssh */
  constructor(home: string) {
    this.home = home
    this.opened = join(home, 'opened.html')
    this.#preload = join(home, 'darwin.cjs')
    writeFileSync(this.#preload, "Object.defineProperty(process, 'platform', { value: 'darwin' })\n")
    // Without /proc, Node knows its own path only if it is started by that path.
    this.#addProgram('node', `exec ${quoted(process.execPath)} "$@"`)
    this.#addProgram('open', `/bin/ln "$1" ${quoted(this.opened)}`)
    symlinkSync(realpathSync(findProgram('npm') ?? 'npm'), join(this.home, 'npm'))
  }

  async run(...words: readonly string[]): Promise<CommandResult> {
    const { child, ended } = this.#start(this.#onMac(words))
    child.stdin?.end()
    return await ended
  }

  startInTerminal(...words: readonly string[]): Running {
    const line = `stty cols 120; exec ${quoted(...this.#onMac(words))}`
    return this.#start(['script', '--quiet', '--return', '--command', line, '/dev/null'])
  }

  async hivemind(words: readonly string[]): Promise<CommandResult> {
    return await this.run('hivemind', '--timeout', '60s', ...words)
  }

  #addProgram(name: string, script: string): void {
    writeFileSync(join(this.home, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  }

  #onMac(words: readonly string[]): string[] {
    const { home } = this
    const variables = [
      `HOME=${home}`,
      `PATH=${home}:${home}/bin`,
      `TMPDIR=${tmpdir()}`,
      'TERM=xterm',
      `NODE_OPTIONS=--no-addons --require ${this.#preload}`
    ]
    return ['unshare', '--mount', '--propagation=slave', 'sh', '-c', HIDE_LINUX, 'sh', ...variables, ...words]
  }

  #start([program = '', ...words]: readonly string[]): Running {
    const { promise: ended, resolve } = Promise.withResolvers<CommandResult>()
    const child = execFile(program, words, { cwd: this.home }, (_error, stdout, stderr) =>
      resolve({ code: child.exitCode, stdout, stderr })
    )
    return { child, ended }
  }
}
