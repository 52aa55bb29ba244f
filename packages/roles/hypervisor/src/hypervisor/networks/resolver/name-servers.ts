/**
 * Notices that the name servers of this node are dead. Applications that call outside services then fail, and nothing
 * else on the node does.
 *
 * The servers are probed only while guests wait for them, so a node that needs no outside names sends no query and gets
 * no warning. dnsmasq opens a socket for each query that it forwards, and closes it with the answer.
 */
import { Resolver } from 'node:dns/promises'
import { readdirSync, readlinkSync } from 'node:fs'

/** A guest's query shows for this long that the servers are needed. */
const NEEDED_MS = 300_000
const PROBE = { timeout: 1_000, tries: 2 } as const

function socketsOf(pid: number): readonly string[] {
  const linkOf = (name: string): string => {
    try {
      return readlinkSync(`/proc/${pid}/fd/${name}`)
    } catch {
      return ''
    } // It has been closed.
  }
  try {
    return readdirSync(`/proc/${pid}/fd`)
      .map(linkOf)
      .filter(link => link.startsWith('socket:'))
  } catch {
    return []
  } // It has ended.
}

/** Any answer counts. A server knows `localhost` without asking others, so one without a way out is not silent. */
async function isSilent(server: string): Promise<boolean> {
  const resolver = new Resolver(PROBE)
  resolver.setServers([server])
  return await resolver.resolve4('localhost').then(
    () => false,
    ({ code }: NodeJS.ErrnoException) => code === 'ETIMEOUT' || code === 'ECONNREFUSED'
  )
}

export class NameServerWatch {
  /** The sockets of each dnsmasq at the last look. */
  #sockets = new Map<number, ReadonlySet<string>>()
  #neededUntilMs = 0
  /** All servers in `/etc/resolv.conf` if none of them answers; otherwise empty. */
  silent: readonly string[] = []

  /** @param pids - the resolvers that forward to the servers of the node */
  async round(pids: readonly number[], nowMs = performance.now()): Promise<void> {
    const before = this.#sockets
    this.#sockets = new Map(pids.map(pid => [pid, new Set(socketsOf(pid))]))
    const isWaiting = [...this.#sockets].some(([pid, now]) =>
      [...now].some(socket => before.get(pid)?.has(socket) === false)
    )
    if (isWaiting) this.#neededUntilMs = nowMs + NEEDED_MS
    const isDue = isWaiting || (this.silent.length > 0 && nowMs < this.#neededUntilMs)
    // Unlike the default resolver, a new one reads the file again.
    const servers = isDue ? new Resolver().getServers() : []
    this.silent = (await Promise.all(servers.map(isSilent))).every(Boolean) ? servers : []
  }
}
