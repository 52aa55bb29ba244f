/** What the agent does only for nodes of the previous release, 0.1.8. */
import { type Control, heldBackCapabilities, type RoleSpec } from '@hivemind/control'

/**
 * The manifest with which a role is enabled or updated. While a member runs 0.1.8, it lacks the capabilities with which
 * the role would write what that member misreads. `upgrade finish` adds them.
 */
export function forAllMembers<Spec extends Pick<RoleSpec, 'performs'>>(
  control: Pick<Control, 'members'>,
  spec: Spec
): Spec {
  const heldBack = heldBackCapabilities(control)
  return { ...spec, performs: spec.performs.filter(capability => !heldBack.includes(capability)) }
}

/** The input of the call `problems`. Without it, a voter of 0.1.8 leaves out the steps of remedies. */
export const WITH_STEPS = 'steps'
