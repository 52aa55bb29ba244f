/** What the cluster decides about the schedules of a role. Pure. */
import { type Control, everyoneRuns, isShippedRole, type Role } from '@hivemind/control'
import { LAST_RUN_KIND, type ScheduleTerms } from '@hivemind/role/protocol'
import { isRoleOnHold } from '../../recovery/held-work.ts'

/** A holder of an earlier release would not record its runs, so the next holder would repeat them. */
const CATCH_UP_SINCE = '0.1.9'

/** A role that an earlier release has enabled does not catch up by default, because it may not record its runs. */
export const scheduleTermsOf = (control: Pick<Control, 'members' | 'idsByKind'>, role: Role): ScheduleTerms => ({
  isOnHold: isRoleOnHold(control, role),
  catchUp:
    isShippedRole(role) || (role.proposes.resources.includes(LAST_RUN_KIND) && everyoneRuns(control, CATCH_UP_SINCE))
})
