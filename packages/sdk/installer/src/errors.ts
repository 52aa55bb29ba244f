/** Errors of the commands that work over ssh. */
import { defineErrors, errorFactory, HivemindError } from '@hivemind/base'

export const errors = defineErrors({
  HIVE_INSTALL_REFUSED: {
    about: 'The machines or the package do not meet the requirements for the setup or the upgrade.',
    hint: 'Fix the reported problem, and run the command again.',
    exit: 9,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_INSTALL_FAILED: {
    about: 'A step has failed on a machine, or the ssh connection was lost.',
    hint:
      'Run the command again; completed steps are kept. For details, see /var/log/hivemind-setup.log on the ' +
      'machine.',
    exit: 1,
    status: 500,
    changed: 'unknown',
    retry: 'yes'
  },
  HIVE_INSTALL_UPGRADE_STOPPED: {
    about: 'A node could not be upgraded, or the cluster was not healthy afterwards. Later nodes were not touched.',
    hint: 'Run the command again with a package that works, or install the previous one on that node.',
    exit: 10,
    status: 500,
    changed: 'unknown',
    retry: 'no'
  }
})

export const errorOf = errorFactory(errors)

/** The message has a line for each reason. */
export const refusal = (...reasons: readonly string[]): HivemindError =>
  new HivemindError(errorOf('HIVE_INSTALL_REFUSED', reasons.map(one => one.replaceAll('\n', ' ')).join('\n')))

export const failure = (message: string): HivemindError => new HivemindError(errorOf('HIVE_INSTALL_FAILED', message))
