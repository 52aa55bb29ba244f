/** `hivemind agent https`. */
import { resolve } from 'node:path'
import type { Https } from '@hivemind/api'
import { EXIT, type ExitCode } from '@hivemind/base'
import { chosen, type Context, defineCommand, usageError } from '@hivemind/command'
import { fields, showReply, type Style } from '@hivemind/command/output'

export const agentHttps = defineCommand({
  name: 'agent https',
  about: 'Open or close the HTTPS port of an agent, or show it. It is closed by default.',
  details: 'Other machines then use this cluster with access tokens. Settings are those of this node, and stay until ' +
    'you change them. The agent makes a certificate for itself, which the link identifies. For one of an authority, ' +
    'name its files; renewed ones are read within a minute.',
  examples: [
    'hivemind agent https on', 'hivemind agent https on --listen 10.0.0.1:7443 --monitors 10.0.9.0/24',
    'hivemind agent https on --certificate /etc/ssl/hive.pem --key /etc/ssl/hive.key', 'hivemind agent https off'
  ],
  operands: [{ name: 'STATE', about: 'on or off. Without it, the port is only shown.', optional: true }],
  options: {
    listen: {
      kind: 'text', value: 'ADDR',
      about: 'Address to listen on, as host[:port]. The default is port 7443 beside that for other nodes.'
    },
    certificate: { kind: 'text', value: 'FILE', about: 'Certificate on the node, in PEM.' },
    pem: { kind: 'flag', about: 'Print the certificate, for clients such as Prometheus.' },
    key: { kind: 'text', value: 'FILE', about: 'Its private key in PEM.' },
    monitors: {
      kind: 'text', value: 'NETWORKS', repeats: ',',
      about: 'Networks that read metrics and health without a token, such as 10.0.9.0/24,10.0.8.7; "" for none.'
    }
  },
  async run ({ operands: [state], options }, context) {
    const { listen, certificate, key, monitors, pem } = options
    if (state === undefined) {
      if ([listen, certificate, key, monitors].some(value => value !== undefined))
        throw usageError('options change the port, so it must be on', 'Add "on": hivemind agent https on.')
      return await showPort(context, pem)
    }
    if ((certificate === undefined) !== (key === undefined)) throw usageError('--certificate and --key belong together')
    const on = chosen('the state', state, ['on', 'off']) === 'on'
    const client = await context.client()
    const reply = await client.call('https-set', {
      body: {
        on,
        ...listen === undefined ? {} : { listen },
        ...monitors === undefined ? {} : { monitors: monitors.split(',').map(one => one.trim()).filter(Boolean) },
        ...certificate === undefined || key === undefined ? {} : { files: filesOf(certificate, key) }
      }
    })
    showReply(context, reply, style => httpsText(reply.item, style))
    return EXIT.ok
  }
})

async function showPort (context: Context, pem: boolean): Promise<ExitCode> {
  const reply = await (await context.client()).call('https-show')
  const { certificate } = reply.item
  if (!pem) showReply(context, reply, style => httpsText(reply.item, style))
  else if (certificate !== '') context.output.writeFile(certificate)
  else throw usageError('the HTTPS port is closed, so it has no certificate', 'Open it with: hivemind agent https on.')
  return EXIT.ok
}

/** Without names the agent uses its own certificate again. */
const filesOf = (certificate: string, key: string) =>
  certificate === '' && key === '' ? null : { certificateFile: resolve(certificate), keyFile: resolve(key) }

function httpsText ({ on, listen, url, pin, certificateFile, monitors, problem }: Https, style: Style): string {
  if (!on) return 'the HTTPS port is off; open it with: hivemind agent https on'
  return fields(style, [
    ['listen', problem === '' ? listen : `${listen}, closed: ${problem}`],
    ['link', pin === '' ? url : `${url}/#${pin}`],
    ['certificate', certificateFile === '' ? 'made by the agent' : certificateFile],
    ['monitors', monitors.join(', ') || '-']
  ])
}
