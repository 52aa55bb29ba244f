/**
 * The shipped roles that a test file uses. An agent loads a role only when it is enabled, so no import shows them: the
 * file names their packages in a line of its first comment, as `Roles: dns, nginx.` or `Roles: all.` Pure.
 */
import { SHIPPED_ROLES } from '@hivemind/catalogue'

const PREFIX = 'role-'
/** Two roles may have one package. */
const PACKAGE_OF = new Map(SHIPPED_ROLES.map(({ name, module }) => [name, module.split('/')[1] ?? '']))
export const ROLE_PACKAGES: ReadonlySet<string> = new Set(PACKAGE_OF.values())

/** @returns names of packages, such as `role-dns` @throws {Error} when there is no such package */
export function declaredRoles(file: string, text: string): string[] {
  const names: string[] = /^ \* Roles:([^.]+)/m.exec(text.slice(0, text.indexOf('*/')))?.[1]?.match(/[^,\s*]+/g) ?? []
  if (names.includes('all')) return [...ROLE_PACKAGES]
  const unknown = names.find(name => !ROLE_PACKAGES.has(`${PREFIX}${name}`))
  if (unknown !== undefined)
    throw new Error(`${file} declares the role ${unknown}, but there is no ${PREFIX}${unknown}`)
  return names.map(name => `${PREFIX}${name}`)
}

/** @param used - names of roles that have run, also a team's. @returns a line for each fault of its declaration */
export function declarationFaults(file: string, text: string, used: readonly string[]): string[] {
  try {
    const declared = declaredRoles(file, text)
    return [...new Set(used.flatMap(name => PACKAGE_OF.get(name) ?? []))]
      .filter(name => !declared.includes(name))
      .sort()
      .map(name => `undeclared role: add ${name.slice(PREFIX.length)} to the line "Roles:" of the first comment`)
  } catch (error) {
    return [(error as Error).message]
  }
}
