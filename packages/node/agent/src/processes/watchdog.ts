/**
 * A watchdog kills a process group when its deadline passes or the agent exits.
 *
 * It is a process in a session of its own, so it also acts while the agent and the group are both frozen or dead. It is
 * a shell, because another Node process would take tens of megabytes for each group.
 */
import type { ChildProcess } from 'node:child_process'
import { findProgram, sendSignal } from '@hivemind/system'
import { SYSTEM_PATH, spawnChild } from './spawn.ts'

/**
 * Each line of its input is a deadline, or `none`. It reads the clock first and then all waiting lines, so a watchdog
 * that was itself delayed does not overlook a renewal. A timed `read` may lose the character that ends it, which is why
 * lines begin with a space. Its timer stands still while the machine is suspended, so it looks at the clock regularly.
 */
const SCRIPT = `trap '' HUP INT PIPE TERM
deadline=none
while read -r uptime idle </proc/uptime; do
  while read -t 0; do read -r deadline || break 2; done
  if [ "$deadline" = none ]; then
    read -n 1 space
  elif [ "\${uptime/./}0" -lt "$deadline" ]; then
    read -n 1 -t 0.1 space
  else
    echo expired
    break
  fi
done
kill -KILL "-$1"`

/** POSIX has no `read -t`. A system without bash, such as Alpine, has the shell of BusyBox. */
function findShell(): readonly string[] {
  const bash = findProgram('bash', SYSTEM_PATH) ?? findProgram('bash')
  return bash === undefined ? ['busybox', 'sh'] : [bash, '--norc']
}

/** `failed`: the watchdog could not be started, or was killed. The agent has then killed the group itself. */
export type WatchdogOutcome = 'expired' | 'failed' | 'closed'

export class Watchdog {
  readonly group: number
  readonly #outcome = Promise.withResolvers<WatchdogOutcome>()
  #child: ChildProcess | null = null
  #deadlineMs = Infinity
  #hasExpired = false
  #isClosed = false

  constructor(group: number, [shell = '', ...options] = findShell()) {
    this.group = group
    try {
      this.#child = spawnChild(shell, [...options, '-c', SCRIPT, 'hivemind-watchdog', String(group)], {
        cwd: '/',
        env: { PATH: SYSTEM_PATH },
        detached: true,
        stdio: ['pipe', 'pipe', 'ignore']
      })
    } catch {
      this.#handleExit()
    }
    // The event `close` follows each error.
    this.#child?.on('error', () => {}).on('close', () => this.#handleExit())
    this.#child?.stdin?.on('error', () => {})
    this.#child?.stdout?.on('data', () => {
      this.#hasExpired = true
    })
  }

  /** @param deadlineMs - by `bootMs`; `Infinity` to wait only for the end of the agent */
  renew(deadlineMs: number): void {
    if (deadlineMs === this.#deadlineMs) return
    this.#deadlineMs = deadlineMs
    this.#child?.stdin?.write(` ${deadlineMs === Infinity ? 'none' : Math.floor(deadlineMs)}\n`)
  }

  /** Kill what is left of the group, and end the watchdog. */
  async close(): Promise<WatchdogOutcome> {
    this.#killGroup()
    this.#child?.kill('SIGKILL')
    return await this.#outcome.promise
  }

  #handleExit(): void {
    this.#outcome.resolve(this.#hasExpired ? 'expired' : this.#isClosed ? 'closed' : 'failed')
    this.#killGroup()
  }

  /** Only once, since the number of the group may later belong to another one. */
  #killGroup(): void {
    if (!this.#isClosed) sendSignal(-this.group, 'SIGKILL')
    this.#isClosed = true
  }
}
