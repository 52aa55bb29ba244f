/** Which user and groups a container has, by the files of its own system. Pure. */

export interface Ids {
  readonly uid: number
  readonly gid: number
  readonly additionalGids: readonly number[]
}

/**
 * @param user - as in an image: a name or number, and a group after a colon; empty for root
 * @param passwd - content of /etc/passwd
 * @param group - content of /etc/group
 */
export function findIds(user: string, passwd: string, group: string): Ids {
  const [given = '', groupName = ''] = user.split(':')
  const name = given || '0'
  const accounts = rowsOf(passwd)
  const groups = rowsOf(group)
  const account = accounts.find(([known]) => known === name) ?? accounts.find(([, , uid]) => uid === name)
  const uid = numberOf(account?.[2] ?? name)
  if (uid === null) throw new Error(`the image has no user "${name}"`)
  const gid = groupName === '' ? findGid(account?.[3] ?? '0', []) : findGid(groupName, groups)
  const additionalGids =
    groupName !== '' || account === undefined
      ? []
      : groups
          .filter(([, , , members = '']) => members.split(',').includes(account[0] ?? ''))
          .map(([, , id = '']) => numberOf(id))
          .filter(id => id !== null)
  return { uid, gid, additionalGids }
}

/** Like Docker, it also lists the primary group, so that a setgid program cannot shed that (CVE-2022-36109). */
export function withGroups(ids: Ids, added: readonly string[], group: string): Ids {
  const gids = added.map(name => findGid(name, rowsOf(group)))
  return { ...ids, additionalGids: [...new Set([ids.gid, ...ids.additionalGids, ...gids])] }
}

type Rows = ReadonlyArray<readonly string[]>

function findGid(name: string, groups: Rows): number {
  const gid = numberOf(groups.find(([known]) => known === name)?.[2] ?? name)
  if (gid === null) throw new Error(`the image has no group "${name}"`)
  return gid
}

const rowsOf = (text: string): Rows => text.split('\n').map(line => line.split(':'))

function numberOf(text: string): number | null {
  return /^\d{1,10}$/.test(text) && Number(text) < 4_294_967_295 ? Number(text) : null
}
