/**
 * Noise encryption, for libp2p nodes that do not offer TLS. `@libp2p/noise` is loaded by the first such connection: it
 * takes 60 to 110 ms of processor time and 5 MB, and agents prefer TLS.
 */
import type { ConnectionEncrypter } from '@libp2p/interface'
import type { NoiseComponents } from '@libp2p/noise'

/** For `connectionEncrypters` of libp2p. */
export function noise(components: NoiseComponents): ConnectionEncrypter {
  let loaded: ConnectionEncrypter | undefined
  const load = async (): Promise<ConnectionEncrypter> => {
    const library = await import('@libp2p/noise')
    loaded ??= library.noise()(components)
    return loaded
  }
  return {
    protocol: '/noise',
    secureInbound: async (connection, options) => await (await load()).secureInbound(connection, options),
    secureOutbound: async (connection, options) => await (await load()).secureOutbound(connection, options)
  }
}
