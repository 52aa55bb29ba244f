/**
 * The problems of shipped roles that concern something beside the serving object: a copy of it, a release that does not
 * serve, or a date to come. They need attention, but are never why something else fails. Pure.
 */

const SIDE_ISSUES: ReadonlyMap<string, readonly string[]> = new Map([
  ['certificates', ['expires-soon', 'renewal-failed']],
  ['hivemind-deployer', ['release-failed', 'release-stopped', 'snapshot-dropped', 'guest-unconfirmed']],
  ['nginx', ['nginx-outdated']],
  ['placement', ['kept-disks', 'standby-missing', 'standby-behind', 'standby-unusable', 'network-unencrypted']]
])

export const isSideIssue = (role: string, type: string): boolean => SIDE_ISSUES.get(role)?.includes(type) === true
