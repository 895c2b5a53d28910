export { createInstrumenter } from "@stryker-mutator/instrumenter";
export { createInjector } from "typed-inject";
