/** `defineKind`: a kind of resources, declared once for the log, for readers and for the compiler. Pure. */
import * as z from 'zod'

export type Fields = Readonly<Record<string, z.ZodType>>

export interface Kind<Shape extends Fields = Fields, Name extends string = string> {
  readonly name: Name
  /** It fills in defaults and drops unknown fields, which another version may have written. */
  readonly schema: z.ZodObject<Shape>
}
/** A definition as it is read, with its defaults. */
export type DefinitionOf<Of extends Kind> = z.output<Of['schema']>
/** A definition as it may be written. */
export type InputOf<Of extends Kind> = z.input<Of['schema']>

/** Declare a kind by the zod schemas of its fields. Give it to `kinds`, `watches`, `proposes` and `resources.of`. */
export const defineKind = <Shape extends Fields, Name extends string = string>(
  name: Name,
  fields: Shape
): Kind<Shape, Name> => ({ name, schema: z.object(fields) })
