/**
 * Keeps services from writing to the journal of a node under the name of one of its system programs. People, and tools
 * such as fail2ban, act on the lines that they find under those names. Pure.
 */
import type { Application } from '../state/applications.ts'
import type { Draft } from './draft.ts'

const SYSTEM_PROGRAMS = new Set(
  `
  kernel init audit auditd su sudo login runuser pkexec polkitd passwd chpasswd unix_chkpwd useradd usermod userdel
  groupadd groupmod groupdel cron crond crontab anacron dbus-daemon rsyslogd chronyd dhclient networkmanager ufw
`
    .trim()
    .split(/\s+/)
)
/** These have helpers with longer names, such as `sshd-session` and `systemd-logind`. */
const SYSTEM_FAMILIES = /^(sshd|systemd|hivemind|fail2ban)([-.@]|$)/

/** Syslog ends a tag at a colon, and some programs log under their whole path. */
function imitatesSystem(tag: string): boolean {
  const name = tag
    .toLowerCase()
    .replace(/:.*/, '')
    .replace(/^\/.*\//, '')
  return SYSTEM_PROGRAMS.has(name) || SYSTEM_FAMILIES.test(name)
}

/** For a caller who is no admin. A tag that the application has already stays possible. */
export function journalTagRefusals(app: string, { services }: Draft, application: Application | undefined): string[] {
  const known = new Set([...(application?.revisions.values() ?? [])].map(({ spec }) => spec.runtime?.journald?.tag))
  return services.flatMap(({ name, spec, keeps }) => {
    const tag = spec.runtime?.journald?.tag
    if (tag === undefined || keeps !== undefined || known.has(tag) || !imitatesSystem(tag)) return []
    return (
      `service ${name}: the journald tag ${tag} belongs to a system program, so only an admin may add it; ` +
      `choose another one, such as ${app}/${name}`
    )
  })
}
