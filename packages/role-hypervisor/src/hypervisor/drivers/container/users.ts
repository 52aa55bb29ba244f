/** Which user and groups a container has, by the files of its own system. Pure. */

export interface Ids { readonly uid: number, readonly gid: number, readonly additionalGids: readonly number[] }

/**
 * @param user - as in an image: a name or number, and a group after a colon; empty for root
 * @param passwd - content of /etc/passwd
 * @param group - content of /etc/group
 */
export function findIds (user: string, passwd: string, group: string): Ids {
  const [given = '', groupName = ''] = user.split(':')
  const name = given || '0'
  const accounts = rowsOf(passwd)
  const groups = rowsOf(group)
  const account = accounts.find(([known]) => known === name) ?? accounts.find(([, , uid]) => uid === name)
  const uid = numberOf(account?.[2] ?? name)
  if (uid === null) throw new Error(`the image has no user "${name}"`)
  const gid = groupName === ''
    ? numberOf(account?.[3] ?? '0')
    : numberOf(groups.find(([known]) => known === groupName)?.[2] ?? groupName)
  if (gid === null) throw new Error(`the image has no group "${groupName}"`)
  const additionalGids = groupName !== '' || account === undefined
    ? []
    : groups
      .filter(([, , , members = '']) => members.split(',').includes(account[0] ?? ''))
      .map(([, , id = '']) => numberOf(id))
      .filter(id => id !== null)
  return { uid, gid, additionalGids }
}

const rowsOf = (text: string): ReadonlyArray<readonly string[]> => text.split('\n').map(line => line.split(':'))

function numberOf (text: string): number | null {
  return /^\d{1,10}$/.test(text) && Number(text) < 4_294_967_295 ? Number(text) : null
}
