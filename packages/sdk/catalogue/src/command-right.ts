/** Who may use a command that hivemind ships. */
import type { AskPermission } from '@hivemind/api'

export interface CommandRight extends Omit<AskPermission, 'stricter'> {
  /** What it needs with any of these options. */
  readonly stricter?: { readonly needs: AskPermission['needs'], readonly options: readonly string[] }
}
