/** Checks that the tables of docs/reference/ports.md name the same ports as the code. Pure. */
import type { ShippedRole } from '@hivemind/catalogue'

const CONSTANT = /const (?!FIRST_)(?:[A-Z]+_)*PORTS? =\s+(\[[^\]]*\]|\{[^}]*\}|[\d'].*)/g
const SETTING = /^(port|listen|\w+Port)$/

/** Not the parts of an IP address. */
const numbersIn = (text = ''): string[] => text.replaceAll('_', '').match(/(?<![\d.])\d{2,5}\b(?!\.\d)/g) ?? []

const withLastPort = (value: string): string =>
  value
    .replaceAll('_', '')
    .replace(/first: (\d+),\s+count: (\d+)/, (_, first, count) => `${first} ${Number(first) + Number(count) - 1}`)

/**
 * The code declares a port as a constant such as `VXLAN_PORT`, or as a setting of a role. Labs are left out.
 *
 * @param texts - sources by their path
 */
export function portProblems(
  texts: ReadonlyMap<string, string>,
  roles: ReadonlyArray<Pick<ShippedRole, 'name' | 'settings'>>,
  page: string
): string[] {
  const rows = page.split('\n').filter(line => line.startsWith('| '))
  const portsOf = (row: string): string[] => numbersIn(row.split('|')[1])
  const constants = [...texts]
    .filter(([path]) => !path.includes('/lab/'))
    .flatMap(([path, text]) =>
      [...text.matchAll(CONSTANT)]
        .flatMap(([, value = '']) => numbersIn(withLastPort(value)))
        .map(port => ({ path, port }))
    )
  const settings = roles.flatMap(({ name: role, settings }) =>
    settings
      .filter(({ name }) => SETTING.test(name))
      .map(({ name, default: given, about }) => ({ role, name, ports: numbersIn(given ?? about) }))
  )
  const declared = new Set([...constants.map(({ port }) => port), ...settings.flatMap(({ ports }) => ports)])
  const listed = rows.flatMap(portsOf)
  return [
    ...constants
      .filter(({ port }) => !listed.includes(port))
      .map(({ path, port }) => `docs/reference/ports.md lacks port ${port} of ${path}`),
    ...settings
      .filter(
        ({ role, name, ports }) =>
          !rows.some(
            row => row.includes(`\`${name}\` of \`${role}\``) && ports.every(port => portsOf(row).includes(port))
          )
      )
      .map(({ role, name }) => `docs/reference/ports.md lacks a row with \`${name}\` of \`${role}\` and its default`),
    ...listed
      .filter(port => !declared.has(port))
      .map(port => `docs/reference/ports.md lists port ${port}, but no code does`)
  ]
}
