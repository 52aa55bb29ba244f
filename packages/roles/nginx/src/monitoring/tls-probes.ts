/** Repeats the TLS handshake with the instances of a route to which nginx gets no connection, to learn why it fails. */
import { once } from 'node:events'
import { quoteError, readIfAny } from '@hivemind/system'
import { CERTIFICATES } from '../files.ts'
import type { FailedHandshake } from '../problem-types/route-explanations.ts'
import { encryptionOf } from '../routes/encryption.ts'
import { instancesOf } from '../routes/groups.ts'
import { endpointOf, type Instance, isSocket, type Pools } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'

/** The agent waits for the problems of the role meanwhile. */
const TIMEOUT_MS = 1_000
const ROUTES_MAX = 8
const INSTANCES_MAX = 3

export class TlsProbes {
  /** By the name of the route. */
  #failures = new Map<string, FailedHandshake | undefined>()

  failureOf({ name }: Route): FailedHandshake | undefined {
    return this.#failures.get(name)
  }

  /** Probe those of these routes that use TLS, and forget all others. */
  async update(routes: readonly Route[], pools: Pools): Promise<void> {
    const encrypted = routes.filter(route => encryptionOf(route) !== null).slice(0, ROUTES_MAX)
    this.#failures = new Map(
      await Promise.all(
        encrypted.map(async route => {
          const name = encryptionOf(route)?.name ?? null
          const instances = instancesOf(route, pools)
            .filter(one => !isSocket(one))
            .slice(0, INSTANCES_MAX)
          const all = await Promise.all(
            instances.map(async instance => ({ instance, name, error: await shakeHands(instance, name) }))
          )
          return [route.name, all.find(({ error }) => error !== '')] as const
        })
      )
    )
  }
}

/** @returns why the handshake fails; empty if it does not, or if there is not even a connection */
async function shakeHands(instance: Instance, name: string | null): Promise<string> {
  const tls = process.getBuiltinModule('node:tls')
  const isAddress = name === null || process.getBuiltinModule('node:net').isIP(name) !== 0
  const socket = tls.connect({
    ...endpointOf(instance),
    ...(!isAddress && { servername: name }),
    rejectUnauthorized: name !== null,
    ca: name === null ? [] : (readIfAny(CERTIFICATES) ?? [])
  })
  let isConnected = false
  socket.once('connect', () => {
    isConnected = true
  })
  const timer = setTimeout(() => socket.destroy(new Error(`no answer in ${TIMEOUT_MS} ms`)), TIMEOUT_MS)
  try {
    await once(socket, 'secureConnect')
    return ''
  } catch (error) {
    // The message has the names in the certificate, or the number of a thread.
    const { code, message } = error as NodeJS.ErrnoException
    return isConnected ? quoteError(code ?? message) : ''
  } finally {
    clearTimeout(timer)
    socket.destroy()
  }
}
