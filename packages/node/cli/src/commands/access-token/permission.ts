/** The option for a permission. */
import type { RoutePermission } from '@hivemind/api'
import { chosen } from '@hivemind/command'

const CHOICES = ['viewer', 'operator', 'admin'] as const satisfies readonly RoutePermission[]

export const permissionOption = {
  kind: 'text', value: 'PERMISSION', choices: CHOICES, default: 'viewer',
  about: 'viewer reads; operator also runs tasks, processes, drains and users; admin does everything.'
} as const

export const permissionIn = (text: string): (typeof CHOICES)[number] => chosen('--permission', text, CHOICES)

/** Only a token can be a deployer. */
export const tokenPermissionOption = {
  ...permissionOption, choices: [...CHOICES, 'deployer'],
  about: `${permissionOption.about} deployer sees and changes only the applications of --apps.`
} as const
