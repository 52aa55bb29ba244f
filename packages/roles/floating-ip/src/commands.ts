/** `hivemind address`: commands that add, show, move and remove addresses. */
import { CLOUD_NAMES } from '@hivemind/clouds'
import { findSecrets } from '@hivemind/contracts'
import { type Ask, type AskContext, type CommandInput, defineAsk, type Loss, notFound } from '@hivemind/role'
import * as z from 'zod'
import { ADDRESSES, mayBeElsewhere, parseAddress } from './address.ts'
import type { Config } from './config.ts'
import { LEASE_MS } from './decisions.ts'
import { problemOf } from './monitoring/problems.ts'
import { storedCheck } from './stored.ts'
import { type AddressView, type View, writeProblem } from './view.ts'

type ViewContext = AskContext<Config, View>

const name = z.string().min(1).max(128).describe('Name of the address, or the IP address itself.')
const nodes = z.array(z.string().max(128)).max(64)

const unknownAddress = (text: string): Error =>
  notFound(`there is no address "${text.slice(0, 80)}"; hivemind address list shows all`)

function find(text: string, { view: { addresses, invalid } }: ViewContext): AddressView {
  const found = addresses.find(({ address }) => address.name === text || address.ip === text.replace(/\/\d+$/, ''))
  if (found !== undefined) return found
  const problem = invalid.find(({ name }) => name === text)?.problem
  throw problem === undefined ? unknownAddress(text) : new Error(`address ${text} cannot be used: ${problem}`)
}

/** Longest time for which the holder may still have the address if it is lost now. */
async function expiryMs({ address: { holder } }: AddressView, { silentMs }: ViewContext): Promise<number | null> {
  const silent = holder === '' ? null : await silentMs({ id: holder }).catch(() => null)
  return silent === null ? null : Math.max(0, LEASE_MS - silent)
}

function stateOf({ address, isHolderPresent }: AddressView): string {
  if (address.holder === '') return 'free'
  if (!isHolderPresent) return 'lost'
  return mayBeElsewhere(address) ? 'waiting' : 'held'
}

async function describeAddress(one: AddressView, context: ViewContext) {
  const {
    address: { name, ip, prefix, reason, since },
    holderName
  } = one
  const state = stateOf(one)
  // A process that only answers in place of the role may lack the nodes' reports, and would see false problems.
  const problem = context.isHolder ? (problemOf(one, false)?.cause ?? '') : ''
  return {
    name,
    address: `${ip}/${prefix}`,
    node: holderName,
    state,
    'expires-ms': await expiryMs(one, context),
    since: since === 0 ? null : new Date(since).toISOString(),
    reason: problem || reason
  }
}

function secretLosses(name: string, check = ''): Loss[] {
  if (findSecrets(check).length === 0) return []
  const text = `shows every viewer what looks like a secret, in the check of ${name}`
  return [{ kind: 'reveals', name, text, remedy: 'A check cannot use a stored secret, so use a URL that needs none.' }]
}

export const addressAsks: Readonly<Record<string, Ask<Config, View>>> = {
  'address-add': defineAsk(
    z.strictObject({
      address: z.string().min(2).max(64).describe('IPv4 or IPv6 address with a prefix length.'),
      name: z.string().min(1).max(128).optional().describe('Name of the address. Defaults to the IP address.'),
      interface: z.string().max(15).optional().describe('Network interface. Defaults to the one on the same subnet.'),
      nodes: nodes
        .optional()
        .describe('Nodes that may hold the address, in order of preference. Defaults to all nodes with the role.'),
      provider: z.enum(CLOUD_NAMES).optional().describe('Cloud provider where the address is reserved.'),
      check: z
        .string()
        .max(1_024)
        .optional()
        .describe('Health check to run on the node: http://127.0.0.1:80/ or tcp:HOST:PORT.')
    }),
    async ({ address: text, name = '', ...rest }, context) => {
      const { ip, prefix } = parseAddress(text)
      const definition = {
        ip,
        prefix,
        ...rest,
        ...(rest.check === undefined ? {} : { check: storedCheck(rest.check) })
      }
      const problem = writeProblem({ id: '', name, version: 0, definition }, context.view)
      if (problem !== null) throw new Error(problem)
      const rowName = name || ip.replaceAll(':', '-')
      context.requireAccepted(secretLosses(rowName, rest.check))
      const row = await context.resources.create(ADDRESSES.name, rowName, { definition })
      return { name: row.name, address: `${ip}/${prefix}`, state: 'added' }
    },
    { needs: 'operator', dryRun: true, audit: ({ name, address }) => name ?? address }
  ),
  'address-move': defineAsk(
    z.strictObject({
      name,
      to: z.string().min(1).max(128).describe('Node that gets it.')
    }),
    async ({ name, to }, context) => {
      await context.refresh() // This node may have been cut off, and know an earlier holder.
      const { address, candidates, row } = find(name, context)
      const target = candidates.find(node => node.name === to || node.id === to)
      if (target === undefined) {
        const known = candidates.map(({ name }) => name).join(', ') || 'none'
        throw new Error(`${to} cannot hold ${address.ip}; these nodes can: ${known}. Nothing was changed`)
      }
      if (!target.ready) throw new Error(`${target.name} is not ready: ${target.problem}. Nothing was changed`)
      const { id: moveTo } = target
      if (address.holder !== moveTo)
        await context.resources.change({ id: row.id }, ({ definition }) => ({ definition: { ...definition, moveTo } }))
      return { name: address.name, node: target.name, state: address.holder === moveTo ? 'held' : 'moving' }
    },
    { needs: 'operator', dryRun: true, audit: ({ name }) => name }
  ),
  'address-remove': defineAsk(
    z.strictObject({ name }),
    async ({ name: text }, context) => {
      await context.refresh()
      const { name } = context.view.invalid.find(({ name }) => name === text) ?? find(text, context).row
      const present = await context.resources.find(ADDRESSES.name, name)
      if (present !== null) await context.resources.remove(present)
      return { name, state: 'removed' }
    },
    { needs: 'operator', dryRun: true, audit: ({ name }) => name }
  ),
  'address-list': defineAsk(
    z.strictObject({}),
    async (_, context) => {
      const { addresses, invalid } = context.view
      return [
        ...(await Promise.all(addresses.map(async one => await describeAddress(one, context)))),
        ...invalid.map(({ name, problem }) => ({ name, address: '', node: '', state: 'invalid', reason: problem }))
      ]
    },
    { fromLog: true }
  ),
  'address-show': defineAsk(
    z.strictObject({ name }),
    ({ name }, context) => {
      const {
        address: { holder },
        candidates
      } = find(name, context)
      return candidates.map(({ id, name, ready, problem }) => ({ node: name, holds: id === holder, ready, problem }))
    },
    { fromLog: true }
  )
}

const EXAMPLE = '203.0.113.10'

export const commands: Readonly<Record<string, CommandInput>> = {
  'address add': {
    about: 'Add a floating (virtual) IP address, which one node holds at a time.',
    arguments: ['address'],
    columns: ['name', 'address', 'state'],
    examples: [
      `hivemind address add ${EXAMPLE}/24 --interface eth0 --nodes a,b`,
      `hivemind address add ${EXAMPLE}/24 --check http://127.0.0.1:80/`
    ]
  },
  'address list': {
    about: 'List floating addresses, which node holds each one, and why.',
    columns: ['name', 'address', 'node', 'state', 'expires-ms', 'reason']
  },
  'address show': {
    about: 'Show which nodes can hold an address, in order of preference.',
    arguments: ['name'],
    columns: ['node', 'holds', 'ready', 'problem'],
    examples: [`hivemind address show ${EXAMPLE}`]
  },
  'address move': {
    about: 'Move an address to another node.',
    arguments: ['name'],
    columns: ['name', 'node', 'state'],
    examples: [`hivemind address move ${EXAMPLE} --to b`]
  },
  'address remove': {
    about: 'Remove an address, and release it from its node.',
    arguments: ['name'],
    columns: ['name', 'state'],
    examples: [`hivemind address remove ${EXAMPLE}`]
  }
}
