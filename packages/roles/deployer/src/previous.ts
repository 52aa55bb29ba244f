/** What the deployer's answers keep for programs of release 0.1.8. Pure. */
import type { Plan } from '@hivemind/contracts'

/** In release 0.1.8, `app start` and `app restore --as` answer with this field even if it is empty. */
export const withWarningsField = <Answer extends Plan>(plan: Answer): Answer => ({ warnings: [], ...plan })
