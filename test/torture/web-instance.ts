/** A web server for `traffic.ts`: its answers say which service it belongs to, and what it was asked. */
import { createHash } from 'node:crypto'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'

const [, , service = ''] = process.argv

const server = createServer((asked, answer) => {
  const digest = createHash('sha256')
  asked
    .on('data', part => digest.update(part))
    .on('end', () => {
      const { method, url, headers } = asked
      const text = JSON.stringify({ service, method, url, host: headers.host, body: digest.digest('hex') })
      // Some answers take long enough for the instance to be killed meanwhile.
      if (url?.includes('slow') === true) setTimeout(() => answer.end(text), 50)
      else answer.end(text)
    })
}).listen(0, '127.0.0.1', () => console.log((server.address() as AddressInfo).port))
