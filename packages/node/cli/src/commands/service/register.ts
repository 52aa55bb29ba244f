/** `hivemind service register NAME`. */
import { EXIT, parseJson } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { defineCommand, parsedBy, usageError } from '@hivemind/command'
import { showReply } from '@hivemind/command/output'
import { askRole, type CheckDefinition } from '@hivemind/command/roles'
import { parseProbe, parseProbeHeaders } from '@hivemind/system'

/** Release 0.1.2 does not say what it has dropped. */
interface Registered { readonly replaced: boolean, readonly dropped?: readonly string[] }

export const serviceRegister = defineCommand({
  name: 'service register',
  about: 'Register a service of this node, or replace its registration.',
  details: 'Registration needs no quorum and lasts until hivemind service deregister. A service with a health check ' +
    'is in DNS only while the check passes. The host role of this node runs the check. A script check is a JSON ' +
    'array of a program and its arguments, run without a shell.',
  examples: [
    'hivemind service register web --port 8080 --check http://127.0.0.1:8080/healthz',
    'hivemind service register shop --port 8000 --check http://127.0.0.1:8000/ --check-header "Host: shop.example.com"',
    'hivemind service register db --port 5432 --check tcp:5432 --interval 2s --tags primary',
    'hivemind service register queue --port 5672 --address 10.0.0.7 --check \'["/usr/bin/queue-ready","--quiet"]\''
  ],
  permission: shippedPermission('host', 'register'),
  operands: [{ name: 'NAME', about: 'Name of the service, a DNS label.' }],
  options: {
    port: { kind: 'count', minimum: 1, value: 'PORT', about: 'Port of the service. Required.' },
    address: {
      kind: 'text',
      value: 'ADDRESS',
      about: 'Address of the service. The default is the address of the node.'
    },
    protocol: {
      kind: 'text', value: 'NAME', choices: ['tcp', 'udp'], default: 'tcp',
      about: 'Transport protocol: tcp or udp.'
    },
    tags: { kind: 'text', value: 'WORDS', repeats: ',', about: 'Tags, separated by commas.' },
    check: {
      kind: 'text', value: 'CHECK',
      about: 'Health check: an HTTP URL, tcp:PORT, tcp:HOST:PORT, or a script as a JSON array.'
    },
    'check-header': {
      kind: 'text', value: 'HEADER', repeats: true,
      about: 'Header of an HTTP check, as "NAME: VALUE". With HTTPS, Host is also the name in the certificate.'
    },
    interval: { kind: 'duration', value: 'TIME', default: '5s', minimum: 100, about: 'Time between checks.' },
    within: { kind: 'duration', value: 'TIME', default: '2s', minimum: 10, about: 'Timeout of a check.' },
    rise: {
      kind: 'count', minimum: 1, value: 'N', default: '2',
      about: 'Consecutive successes until the service is healthy.'
    },
    fall: {
      kind: 'count', minimum: 1, value: 'N', default: '2',
      about: 'Consecutive failures until the service is unhealthy.'
    }
  },
  async run ({ operands: [name = ''], options }, context) {
    const { port, address, protocol, tags, check, interval: intervalMs, within: timeoutMs, rise, fall } = options
    if (port === undefined) throw usageError('--port is missing', 'Example: --port 8080.')
    const reply = await askRole<Registered>(await context.client(), 'host', 'register', {
      name, port, protocol, intervalMs, timeoutMs, rise, fall,
      check: withHeaders(check === undefined ? null : checkFrom(check), options['check-header']),
      tags: (tags ?? '').split(',').map(tag => tag.trim()).filter(tag => tag !== ''),
      ...address === undefined ? {} : { address }
    })
    showReply(context, reply, () => `${reply.item.replaced ? 'updated' : 'registered'} ${name}, port ${port}`)
    const { dropped = [] } = reply.item
    if (dropped.length > 0) context.progress.hint(`(it dropped ${dropped.join(', ')})`)
    return EXIT.ok
  }
})

function checkFrom (text: string): CheckDefinition {
  if (/^https?:\/\//.test(text)) return { type: 'http', url: text }
  if (text.startsWith('tcp:')) return parsedBy('--check tcp:', () => parseProbe(text))
  return { type: 'script', argv: wordsFrom(text) }
}

function withHeaders (check: CheckDefinition | null, headers: readonly string[] | undefined): CheckDefinition | null {
  if (headers === undefined) return check
  if (check?.type !== 'http')
    throw usageError('--check-header needs a check by HTTP', 'Example: --check http://127.0.0.1:8080/healthz.')
  parsedBy('--check-header', () => parseProbeHeaders(headers))
  return { ...check, headers }
}

function wordsFrom (text: string): readonly string[] {
  try {
    const words = parseJson(text)
    if (Array.isArray(words) && words.length > 0 && words.every(word => typeof word === 'string')) return words
  } catch { /* Reported below. */ }
  throw usageError(
    `"${text}" is not a health check; expected an HTTP URL, tcp:PORT, tcp:HOST:PORT or a JSON array`,
    'Quote it for the shell: \'["/usr/bin/ready","-q"]\'.'
  )
}
