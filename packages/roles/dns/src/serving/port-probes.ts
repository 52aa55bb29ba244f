/** The evidence that the name server serves: it answers its own probe on its port, over UDP and over TCP. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { ANSWER_MS, type Endpoint, firstAnswer, localAddressFor } from '@hivemind/system'
import { PROBE, PROBE_ANSWER } from '../queries/probe-message.ts'

/** @returns why the port does not serve; empty if it does */
export async function probePort({ host: bound, port }: Endpoint): Promise<string> {
  const host = localAddressFor(bound)
  const failures = await Promise.all(
    Object.entries({ UDP: askUdp, TCP: askTcp }).map(async ([protocol, ask]) => {
      try {
        return PROBE_ANSWER.equals(await ask({ host, port }))
          ? ''
          : `another program answers on ${protocol} port ${port}`
      } catch (error) {
        return (error as NodeJS.ErrnoException).code === 'EADDRNOTAVAIL'
          ? `this node has lost the address ${host}, on which the name server listens`
          : `the name server is running, but does not answer on ${protocol} port ${port}: the node's firewall may ` +
              'be blocking the port, or the server is overloaded'
      }
    })
  )
  return failures.find(Boolean) ?? ''
}

async function askTcp({ host, port }: Endpoint): Promise<Buffer> {
  const framed = Buffer.concat([Buffer.from([0, PROBE.length]), PROBE])
  return (await firstAnswer({ host, port, localAddress: host }, framed)).subarray(2)
}

async function askUdp({ host, port }: Endpoint): Promise<Buffer> {
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4')
  const timer = setTimeout(() => socket.emit('error', new Error('no answer')), ANSWER_MS)
  try {
    socket.bind(0, host, () => socket.send(PROBE, port, host))
    const [answer] = (await once(socket, 'message')) as [Buffer]
    return answer
  } finally {
    clearTimeout(timer)
    socket.close()
  }
}
