/** Makes the reference pages of the shipped roles and of their kinds from the catalogue. Pure. */
import { operatorRightsOf, type Property, type ShippedRole } from '@hivemind/catalogue'
import { code, page, table } from './markdown.ts'

const NOTE = '<!-- Made by `npm run docs -- --fix` from the code of the roles; edit there. -->'

function propertyTable(title: string, properties: readonly Property[]): string {
  const hasTexts = properties.some(({ about }) => about !== '')
  const titles = [title, 'value', 'default', ...(hasTexts ? ['meaning'] : [])]
  return table(
    titles,
    properties.map(property => [
      code(property.name),
      property.type.replace(/"([^"]*)"/g, (_, word: string) => code(word || '""')),
      property.required ? 'required' : property.default === undefined ? '' : code(property.default),
      ...(hasTexts ? [property.about] : [])
    ])
  )
}

function factsOf({ name, holders, companion, systemPackages, secrets, topics, kinds, commands }: ShippedRole): string {
  const nouns = new Set(commands.map(command => (command.name.includes(' ') ? command.name.split(' ')[0] : name)))
  const facts: Readonly<Record<string, readonly string[]>> = {
    'Runs on': [holders === 'every' ? 'every node that it is enabled on' : `${holders} of the nodes at a time`],
    'Enables with it': companion === undefined ? [] : [`[${companion}](#${companion})`],
    'System packages': systemPackages.map(code),
    Commands: [...nouns].map(noun => `[${noun}](cli.md#${noun})`),
    Kinds: kinds.map(kind => `[${kind.name}](kinds.md#${kind.name})`),
    Secrets: secrets.map(code),
    Topics: topics.map(code)
  }
  return Object.entries(facts)
    .flatMap(([what, words]) => (words.length === 0 ? [] : [`- ${what}: ${words.join(', ')}`]))
    .join('\n')
}

export const rolesPage = (roles: readonly ShippedRole[]): string =>
  page(
    '# Shipped roles and their settings',
    NOTE,
    'Give settings with `hivemind role enable NAME --set KEY=VALUE`, or all of them as JSON with `--config`. ' +
      '`hivemind role update NAME --set KEY=VALUE` changes one and keeps the others.',
    ...roles.flatMap(role => [
      `## ${role.name}`,
      role.about,
      factsOf(role),
      role.settings.length === 0 ? 'It has no settings.' : propertyTable('setting', role.settings)
    ])
  )

function rightsNote(kind: string): string {
  const { operations, fields } = operatorRightsOf(kind)
  if (operations.length === 0) return 'Only admins write it.'
  const verbs = (['create', 'change', 'remove'] as const).filter(verb => operations.includes(verb))
  return (
    `Operators may ${new Intl.ListFormat('en-GB').format(verbs)} it, ` +
    (fields.length === 0 ? 'but set no field.' : `and set only ${fields.map(field => code(field)).join(', ')}.`)
  )
}

export const kindsPage = (roles: readonly ShippedRole[]): string =>
  page(
    '# Kinds of resources',
    NOTE,
    'What the shipped roles keep in the log. Their commands write it for you; `hivemind resource list KIND` and ' +
      '`hivemind resource show` read it. The rights below are those for ' +
      '[writing a resource directly](security.md#resources-of-shipped-roles).',
    ...roles.flatMap(({ name: role, kinds }) =>
      kinds.flatMap(({ name, fields }) => [
        `## ${name}`,
        `Defined by the role [${role}](role-settings.md#${role}). ${rightsNote(name)}`,
        ...(fields.length === 0 ? [] : [propertyTable('field', fields)])
      ])
    )
  )
