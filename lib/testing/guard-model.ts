import type { Model } from "#lib/check";
import { copyAndFreeze, MisuseError } from "#lib/sim";
import { checkFunction, checkKeys, isRecord, rejectValue } from "./validation.ts";

/** A model whose inputs, outputs and states are known only to be JSON. */
export type UntypedModel = Model<unknown, unknown, unknown>;

const modelFields = [
  "name",
  "initial",
  "step",
  "partitionKey",
  "isReadOnly",
  "asRegister",
  "stateKey",
  "format",
];

/**
 * Returns a model that behaves like the given one, but throws a `MisuseError` as soon as that breaks its contract. A misspelled
 * `output` would accept any history, and a modified state would corrupt the search. A description's model is guarded already, so this is
 * for a suite that calls `linearizable` itself.
 */
export function guardModel(model: UntypedModel): UntypedModel {
  checkKeys(model, "model", modelFields);
  if (typeof model.name !== "string") rejectValue(model.name, "model.name", 'a noun, such as "lock"');
  if (model.initial === undefined)
    rejectValue(undefined, "model.initial", "the first state, such as null or 0");
  checkFunction(model.step, "model.step", "(state, input) => ({ state, output })");
  return {
    ...model,
    initial: copyAndFreeze(model.initial, "The model has", () => "in its initial state"),
    step(state, input) {
      const result = takeStep(model, state, input);
      if (!isRecord(result) || result.state === undefined)
        rejectValue(result, `the result of model.step for ${JSON.stringify(input)}`, "{ state, output }");
      checkKeys(result, "the result of model.step", ["state", "output"]);
      return copyAndFreeze(result, "The model returned", () => `for ${JSON.stringify(input)}`);
    },
  };
}

function takeStep(model: UntypedModel, state: unknown, input: unknown) {
  try {
    return model.step(state, input);
  } catch (cause) {
    if (!(cause instanceof TypeError)) throw cause;
    throw new MisuseError(
      `model.step threw "${cause.message}" for ${JSON.stringify(input)} in the state ${JSON.stringify(state)}. ` +
        "It must accept any input in any state, and return a new state instead of modifying the old one.",
      { cause },
    );
  }
}
