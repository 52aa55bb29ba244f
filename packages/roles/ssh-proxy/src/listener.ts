/**
 * The program that accepts connections on the role's port, and starts an sshd for each one (`sshd -i`, as inetd does).
 *
 * So it knows the user, the client and the process of every session, although all users share one account, and can end
 * those of one user. It goes on when the role's process or the agent restarts. SIGHUP makes it read its files again.
 *
 * This file must keep its path: the agent restarts a program whose command has changed, which ends all sessions.
 */
import { readFileSync } from 'node:fs'
import { createServer, type Server } from 'node:net'
import { replaceIfSpace } from '@hivemind/system'
import { makeSessionDirectory } from './ssh-proxy/accounting/journal.ts'
import { serveRequests } from './ssh-proxy/gate/control-socket.ts'
import { Gate, log } from './ssh-proxy/gate/gate.ts'
import {
  digestOf,
  FILES,
  LISTENER_VERSION,
  type ListenerSettings,
  type ListenerState,
  readState,
  THIS_BOOT
} from './ssh-proxy/sessions.ts'

/** How soon a state that did not fit on the disk is written again. */
const SAVE_AGAIN_MS = 1_000

class Listener {
  readonly gate = new Gate(() => this.#save())
  #server: Server | null = null
  /** The settings with which the server listens. They differ from the wanted ones while there is a problem. */
  #served: ListenerSettings | null = null
  #applied = ''
  #problem = ''
  #nextSave: NodeJS.Timeout | undefined

  /** Read the files, end what they do not permit any more, and listen where they say. */
  apply(): void {
    const keys = readFileSync(FILES.authorizedKeys, 'utf8')
    const settings = readFileSync(FILES.settings, 'utf8')
    const wanted = JSON.parse(settings) as ListenerSettings
    this.gate.apply(keys, wanted)
    this.#applied = digestOf(keys, settings)
    const { port, address } = wanted
    if (port !== this.#served?.port || address !== this.#served.address) return this.#listen(wanted)
    this.#problem = ''
    this.#save()
  }

  /**
   * Move to another address or port. The old server runs until the new one listens. If the two conflict on the same
   * port, the old one is closed first, and is opened again if the new one still fails.
   *
   * @param before - where to listen if this attempt fails
   * @param problem - set if this is such a fallback: why the wanted settings have failed
   */
  #listen(settings: ListenerSettings, before: ListenerSettings | null = null, problem = ''): void {
    const { port, address } = settings
    const server = createServer({ pauseOnConnect: true }, socket => this.gate.accept(socket))
    server.on('error', (error: NodeJS.ErrnoException) => {
      const served = this.#served
      if (error.code === 'EADDRINUSE' && served?.port === port) {
        this.#close()
        return this.#listen(settings, served)
      }
      const found = `cannot listen on port ${port}: ${error.message}`
      log(found)
      if (before !== null) return this.#listen(before, null, found)
      if (this.#server === null) process.exit(1) // The agent starts it again.
      this.#problem = found
      this.#save()
    })
    server.listen({ port, ...(address === undefined ? {} : { host: address }) }, () => {
      this.#close()
      this.#server = server
      this.#served = settings
      this.#problem = problem
      this.#save()
    })
  }

  /** Accept no more connections. The present ones go on. */
  #close(): void {
    this.#server?.close()
    this.#server = this.#served = null
  }

  /** @returns false if the disk has no room for the state */
  #save(): boolean {
    const state: ListenerState = {
      pid: process.pid,
      boot: THIS_BOOT,
      version: LISTENER_VERSION,
      applied: this.#applied,
      problem: this.#problem,
      connections: this.gate.connections
    }
    clearTimeout(this.#nextSave)
    const isSaved = replaceIfSpace(FILES.state, JSON.stringify(state))
    if (!isSaved) this.#nextSave = setTimeout(() => this.#save(), SAVE_AGAIN_MS)
    return isSaved
  }
}

const listener = new Listener()
process.stdout.on('error', () => {}) // It is a file, and a full disk must not end the listener.
process.on('SIGUSR1', () => {}) // Node would open a debugger.
process.on('SIGHUP', () => listener.apply())
process.on('SIGTERM', () => {
  listener.gate.stop()
  process.exit()
})
makeSessionDirectory()
listener.gate.adopt(readState()?.connections ?? [])
serveRequests(listener.gate)
listener.apply()
