/** Tells a caller of `openTunnel` when to use asks instead. */
import { HivemindError } from '@hivemind/base'

/** Whether a proxy has refused the WebSocket, or the role does not know the ask or its input. Nothing has run. */
export const lacksTunnels = (error: unknown): boolean =>
  error instanceof HivemindError && ['HIVE_TUNNEL_UNSUPPORTED', 'HIVE_ROLE_ASK'].includes(error.code)
