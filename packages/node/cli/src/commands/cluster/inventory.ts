/** `hivemind inventory`: the nodes in Ansible's two JSON formats, that of a file and that of a script. */
import type { Member, Role } from '@hivemind/api'
import { parsePeerAddress, parseSelector, selects } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { selectorOption } from '@hivemind/command/input'
import { showOrWatch, warnIfStale } from '@hivemind/command/output'

type Variables = Readonly<Record<string, unknown>>

export const inventory = defineCommand({
  name: 'inventory',
  about: 'Print the nodes as an inventory for Ansible.',
  details:
    'Save it as a file that ends in .json, or call it with "$@" from an inventory script. The groups are ' +
    'hivemind for all, voters, unreachable, draining, role_ROLE for the nodes that hold a role, tag_KEY and ' +
    'tag_KEY_VALUE; in group names, characters other than letters and digits become _.',
  examples: ['hivemind inventory > hosts.json', 'hivemind inventory --list', 'hivemind inventory -l zone=ams'],
  operands: [],
  options: {
    selector: selectorOption,
    list: { kind: 'flag', about: 'Print the inventory in the format of an inventory script.' },
    host: { kind: 'text', value: 'NODE', about: 'Print the variables of one node, as an inventory script does.' }
  },
  watches: true,
  async run({ options: { selector, list, host } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const [{ items: members, meta }, { items: roles }] = await Promise.all([
        client.call('member-list', { query: { selector } }),
        client.call('role-list')
      ])
      warnIfStale(context, meta)
      const hosts = new Map(members.map(member => [member.name, variablesOf(member, roles)]))
      const groups = groupsOf(members, roles)
      const item = host !== undefined ? (hosts.get(host) ?? {}) : list ? asScript(hosts, groups) : asFile(hosts, groups)
      return { kind: 'Inventory', item, meta, text: () => JSON.stringify(item, null, 2) }
    })
  }
})

function rolesOf({ name, tags = {} }: Member, roles: readonly Role[]): readonly string[] {
  const runsHere = ({ members, selector }: Role): boolean =>
    members.includes(name) || (selector == null ? members.length === 0 : selects(parseSelector(selector), tags))
  return roles
    .filter(role => (role.holders === 0 ? runsHere(role) : role.holding.some(one => one.name === name)))
    .map(role => role.name)
}

/** Ansible evaluates `{{ }}` in variables. Names and tags cannot contain that; an address is checked here. */
function variablesOf(member: Member, roles: readonly Role[]): Variables {
  const [host] = member.addresses
    .map(address => parsePeerAddress(address, 1).host)
    .filter(one => /^[\w.:-]+$/.test(one))
  return {
    ...(host !== undefined && { ansible_host: host }),
    hivemind_id: member.id,
    hivemind_version: member.version,
    hivemind_tags: member.tags ?? {},
    hivemind_roles: rolesOf(member, roles)
  }
}

type Groups = ReadonlyMap<string, readonly string[]>

function groupsOf(members: readonly Member[], roles: readonly Role[]): Groups {
  const memberships = members.flatMap(member =>
    [
      ...(member.raft === 'voter' ? ['voters'] : []),
      ...(member.condition === 'unreachable' ? ['unreachable'] : []),
      ...(member.draining === true ? ['draining'] : []),
      ...rolesOf(member, roles).map(role => `role_${role}`),
      ...Object.entries(member.tags ?? {}).flatMap(([key, value]) =>
        value === '' ? [`tag_${key}`] : [`tag_${key}`, `tag_${key}_${value}`]
      )
    ].map(group => ({ group: group.replace(/\W/g, '_'), name: member.name }))
  )
  const groups = [...Map.groupBy(memberships, ({ group }) => group)].map(
    ([group, rows]) => [group, [...new Set(rows.map(({ name }) => name))]] as const
  )
  return new Map([['unreachable', []], ['draining', []], ...groups]) // Patterns exclude them, also when they are empty.
}

const asScript = (hosts: ReadonlyMap<string, Variables>, groups: Groups): object => ({
  hivemind: { hosts: [...hosts.keys()] },
  ...Object.fromEntries([...groups].map(([group, names]) => [group, { hosts: names }])),
  _meta: { hostvars: Object.fromEntries(hosts) }
})

const asFile = (hosts: ReadonlyMap<string, Variables>, groups: Groups): object => ({
  hivemind: { hosts: Object.fromEntries(hosts) },
  ...Object.fromEntries(
    [...groups].map(([group, names]) => [group, { hosts: Object.fromEntries(names.map(name => [name, {}])) }])
  )
})
