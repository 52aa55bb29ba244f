/** `hivemind node drain NAME`. */
import type { Client } from '@hivemind/api'
import { EXIT } from '@hivemind/base'
import { type Context, defineCommand, pause } from '@hivemind/command'
import { reasonOf, reasonOption, resultOf } from '@hivemind/command/output'
import { ROLE_CLIENTS } from '../../generated/role-clients.ts'
import { dryRunOption, processPositionText } from '../process/process-options.ts'
import { dataMoved } from './node-data.ts'

const POLL_MS = 100

export const nodeDrain = defineCommand({
  name: 'node drain',
  about: 'Drain a node and move its roles and guests.',
  details: 'A draining node gets no new work. Its services and its balancer leave routes and DNS, unless they are ' +
    'the last instance. Roles with a limited number of holders move to other nodes within a ' +
    'second. Roles that run on every node and processes keep running until you stop them. Guests move away, and ' +
    'the command waits for them. Exit code 10 means that the roles or guests that it names are still there; guests ' +
    'go on moving if they can. A dry run names the guests that fit on no other node, or must stop to move.',
  examples: ['hivemind node drain px-09 --reason "new kernel"', 'hivemind node drain px-09 --undo'],
  operands: [{ name: 'NAME', about: 'Name or ID of a node.' }],
  options: {
    undo: { kind: 'flag', about: 'Cancel the drain, once its balancer is ready. Roles that have moved do not return.' },
    wait: { kind: 'duration', value: 'TIME', default: '5s', about: 'Maximum time to wait for roles to move.' },
    'wait-guests': {
      kind: 'duration',
      value: 'TIME',
      default: '10m',
      about: 'Maximum time to wait for guests after that.'
    },
    detach: { kind: 'flag', about: 'Do not wait for guests, or with --undo for the balancer.' },
    'dry-run': dryRunOption,
    reason: reasonOption
  },
  async run ({ operands: [name = ''], options }, context) {
    const { undo, wait, reason } = options
    const client = await context.client()
    if (undo && !options.detach && !options['dry-run'])
      for (const waitUntilReady of await ROLE_CLIENTS.extensionsOf('node drain --undo'))
        await waitUntilReady(context, name)
    const reply = await client.call('member-drain', {
      params: { name }, body: { draining: !undo, dryRun: options['dry-run'], ...reasonOf(reason) }
    })
    const { member, roles, place: position } = reply.item
    const holds = roles.length === 0 ? '' : `; moving ${roles.join(', ')}`
    const sentence = undo ? `cancelled the drain of ${member.name}` : `${member.name} is draining${holds}`
    const forecast = options['dry-run'] && !undo
      ? await (await ROLE_CLIENTS.soleExtensionOf('node drain --dry-run'))(context, member.id)
      : undefined
    const lines = [
      sentence,
      ...forecast?.stranded.map(one => `${one.name} fits on no other node: ${one.reason}`) ?? [],
      ...forecast?.interrupted.map(one => `${one} must stop while its volumes move`) ?? []
    ]
    const shown = { ...reply, item: { ...reply.item, ...forecast } }
    context.output.show(resultOf(shown, style => [...lines, processPositionText(style, position)].join('\n')))
    if (undo || position === null) return EXIT.ok
    const stay = await handedOver(context, client, member.id, roles, wait)
    if (stay.length > 0)
      context.progress.failed(`no other node can hold ${stay.join(', ')}, so it stays on ${member.name}`)
    const left = options.detach ? [] : await dataMoved(context, client, member.id, options['wait-guests'])
    for (const one of left) context.progress.failed(one)
    return stay.length + left.length === 0 ? EXIT.ok : EXIT.partial
  }
})

/** Wait until other nodes hold the roles. @returns the roles that stay */
async function handedOver (
  { progress, io: { stop } }: Context, client: Client, id: string, roles: readonly string[], waitMs: number
): Promise<readonly string[]> {
  const end = performance.now() + waitMs
  let left = [...roles]
  while (left.length > 0 && performance.now() < end && !stop.aborted) {
    const { items } = await client.call('role-list')
    const held = new Map(items.map(({ name, holding }) => [name, holding]))
    for (const role of left) {
      const holding = held.get(role) ?? []
      if (holding.some(one => one.id === id)) continue
      progress.done(`moved ${role} to ${holding.map(one => one.name).join(', ') || 'no node'}`)
    }
    left = left.filter(role => held.get(role)?.some(one => one.id === id) === true)
    if (left.length > 0) await pause(POLL_MS, stop)
  }
  return left
}
