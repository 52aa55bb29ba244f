/** The user account of this process. */
import { userInfo } from 'node:os'

/** As the actor of entries: `account:root`, or `account:1000` for a user ID without a name. */
export function accountActor (): string {
  try {
    return `account:${userInfo().username}`
  } catch {
    return `account:${process.getuid?.() ?? 'unknown'}`
  }
}
