/** Errors of reading YAML and Compose files. */
import { defineErrors, EXIT } from '@hivemind/base'

export const errors = defineErrors({
  HIVE_FILE_REFUSED: {
    about: 'A YAML or Compose file cannot be read, or asks for something that hivemind cannot do.',
    hint:
      'Change the lines listed in the message. docs/reference/compose.md lists the keys of Compose files, and ' +
      'docs/how-to/configuration.md those of hivemind.yaml.',
    exit: EXIT.usage,
    status: 400,
    changed: 'no',
    retry: 'no'
  }
})
