/** A node advertises no wildcard address, and a loopback address only where it listens on nothing else. */
import type { NetworkInterfaceInfo } from 'node:os'
import t from 'tap'
import { chooseAddresses } from '../../src/addresses/node-addresses.ts'

const NAMES: Readonly<Record<string, readonly string[]>> = { localhost: ['127.0.0.1', '::1'], 'n1.test': ['10.0.0.5'] }
const OFFLINE = ['127.0.0.1']

/** listen, advertise, known addresses, the machine's addresses → what it listens on, what it advertises */
const CASES: ReadonlyArray<readonly [string, string, string, readonly string[], string, string]> = [
  ['', '', '', ['10.0.0.5'], '10.0.0.5:7400', '10.0.0.5:7400'],
  ['', '', '', ['fd00::5'], '[fd00::5]:7400', '[fd00::5]:7400'],
  ['', '', '', OFFLINE, '127.0.0.1:7400', '127.0.0.1:7400'],
  // It may have booted before its network: it waits for the address that others know.
  ['', '', '10.0.0.5:7400', OFFLINE, '10.0.0.5:7400', '10.0.0.5:7400'],
  ['', '', '10.0.0.5:7400', ['10.0.0.9'], '10.0.0.9:7400', '10.0.0.9:7400'],
  ['', '', '10.0.0.5:7400', ['10.0.0.9', '10.0.0.5'], '10.0.0.5:7400', '10.0.0.5:7400'],
  ['0.0.0.0:7401', '', '', ['10.0.0.5'], '0.0.0.0:7401', '10.0.0.5:7401'],
  ['0.0.0.0:7401', '', '0.0.0.0:7401', ['10.0.0.5'], '0.0.0.0:7401', '10.0.0.5:7401'],
  ['0.0.0.0:7401', '', '10.0.0.5:7401', OFFLINE, '0.0.0.0:7401', '10.0.0.5:7401'],
  ['[::]:7400', '', '', ['fd00::5'], '0.0.0.0:7400,[::]:7400', '[fd00::5]:7400'],
  ['[::]:7400', '', '', ['fd00::5', '10.0.0.5'], '0.0.0.0:7400,[::]:7400', '10.0.0.5:7400'],
  ['localhost:7400', '', '', ['10.0.0.5'], '127.0.0.1:7400,[::1]:7400', '127.0.0.1:7400,[::1]:7400'],
  ['n1.test:7400', '', '', ['10.0.0.5'], '10.0.0.5:7400', '10.0.0.5:7400'],
  ['127.0.0.3:7400', '', '', ['10.0.0.5'], '127.0.0.3:7400', '127.0.0.3:7400'],
  ['127.0.0.1:7400,10.0.0.5:7400', '', '', ['10.0.0.5'], '127.0.0.1:7400,10.0.0.5:7400', '10.0.0.5:7400'],
  ['/ip4/0.0.0.0/tcp/7400', '', '', ['10.0.0.5'], '0.0.0.0:7400', '10.0.0.5:7400'],
  ['0.0.0.0:7400', 'n1.example:80', '', ['10.0.0.5'], '0.0.0.0:7400', 'n1.example:80']
]

const list = (text: string): readonly string[] | null => (text === '' ? null : text.split(','))

for (const [listen, advertise, known, addresses, bound, advertised] of CASES) {
  const title = `--listen "${listen}" --advertise "${advertise}" on ${addresses.join(' and ')}, known as "${known}"`
  t.test(`${title} advertises ${advertised}`, async t => {
    const eth0 = addresses.map(address => ({
      address,
      internal: address === '127.0.0.1',
      family: address.includes(':') ? 'IPv6' : 'IPv4'
    }))
    const network = { interfaces: { eth0: eth0 as NetworkInterfaceInfo[] }, defaultRoutes: ['eth0'] }
    const resolve = async (host: string): Promise<readonly string[]> => NAMES[host] ?? [host]
    const settings = { listen: list(listen), advertise: list(advertise) }
    const chosen = await chooseAddresses(settings, list(known) ?? [], network, resolve)
    t.equal(chosen.listen.join(), bound)
    t.equal(chosen.advertise.join(), advertised)
  })
}
