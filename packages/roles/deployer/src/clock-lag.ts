/** After a suspend or a forward step of the system clock, the steady time stays behind for a while, and then jumps. */
import { steadyNow } from '@hivemind/role'

/** How far the steady time may be about to jump ahead. */
export const clockLagMs = (): number => Math.max(0, Date.now() - steadyNow())
