/** The asks about the variables that the cluster stores for an application. No answer has a value. Pure. */
import * as z from 'zod'
import { applicationName } from './applications/application.ts'
import { type Plan, VARIABLE_LIMITS } from './deployer.ts'

/** The deployer has this capability once `upgrade finish` has run. */
export const STORED_VARIABLES = 'deployer.stored-variables/1'
/** The kind of resource that changes when a variable does. */
export const VARIABLES_KIND = 'hivemind-variables'

const { countMax, nameLengthMax } = VARIABLE_LIMITS

/** The names that a `.env` file can have, but for the one that a JavaScript object cannot. */
export const storedName = z
  .string()
  .max(nameLengthMax)
  .regex(/^(?!__proto__$)[\p{L}\p{N}_.[\]-]+$/u, 'expected a name such as API_KEY')

/** The input of `app-env-set`. */
export const envSetRequest = z.strictObject({
  name: applicationName,
  variables: z
    .array(
      z.strictObject({
        name: storedName,
        value: z.string().regex(/^[^\0]*$/, 'expected no NUL character')
      })
    )
    .min(1)
    .max(countMax)
})
export type EnvSetRequest = z.output<typeof envSetRequest>

/** The input of `app-env-unset`. */
export const envUnsetRequest = z.strictObject({
  name: applicationName,
  variables: z.array(storedName).min(1).max(countMax)
})
export type EnvUnsetRequest = z.output<typeof envUnsetRequest>

/** The answer to both. Unless it is `changed`, the change is complete without a release. */
export interface VariablesPlan extends Plan {
  readonly variables: readonly string[]
}

/** A row of `app-env-list`, whose input is the `name` of an application, which need not exist. */
export interface StoredVariable {
  readonly name: string
  readonly author: string
  readonly at: string
}
