/** Packages of the operating system that a role needs, and which of them a node lacks. */
import { existsSync } from 'node:fs'
import { delimiter, isAbsolute, join } from 'node:path'

/** Debian's packages by name, each with a program or an absolute path that shows that it is installed. */
export type SystemPackages = Readonly<Record<string, string>>

/** The PATH of a user lacks the last two. */
const directories = (): readonly string[] => [...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin', '/sbin']

const isInstalled = (file: string): boolean =>
  isAbsolute(file) ? existsSync(file) : directories().some(directory => existsSync(join(directory, file)))

export const missingPackages = (packages: SystemPackages = {}): string[] =>
  Object.entries(packages).flatMap(([name, file]) => isInstalled(file) ? [] : [name])
