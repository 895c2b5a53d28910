import {
  type ConsoleExtension,
  type ConsoleHost,
  type PromptCommand,
  requirePart,
} from "#cluster/prompt/extension.ts";
import { placeStore } from "./index.ts";
import {
  type GatewayConfirmation,
  MigrationOperator,
  type MigrationProgress,
  resendIntervalMs,
} from "./operator.ts";

/** Makes the user the operator of the migration. */
export function extendConsole(host: ConsoleHost): ConsoleExtension {
  const { supervisor, data, print } = host;
  const operator = new MigrationOperator(
    placeStore("new", supervisor.ids),
    data?.saved?.migration as MigrationProgress | undefined,
    (migration) => data?.save({ migration }),
  );
  const sendInstructions = () => {
    for (const id of operator.gateways) {
      const instruction = operator.pendingInstruction(id);
      if (instruction) supervisor.instruct(id, { instruction });
    }
  };
  let timer: NodeJS.Timeout | undefined;
  return {
    commands: createCommands(host, operator),
    open() {
      if (operator.currentStep) print(`Resuming "${operator.currentStep}", which was interrupted.`);
      timer = setInterval(sendInstructions, resendIntervalMs);
    },
    close() {
      clearInterval(timer);
      if (operator.currentStep) print(`The migration is unfinished: ${operator.status}`);
    },
    formatStatus: () => [operator.status],
    onReport(id, report) {
      const step = operator.confirm(id, report as GatewayConfirmation);
      if (step) print(`"${step}" is complete`);
    },
  };
}

/** Each command queues its step and returns at once, so that the user can inject a fault while the step runs. */
function createCommands(host: ConsoleHost, operator: MigrationOperator): PromptCommand[] {
  return [
    {
      help: [
        ["phase dualWrite", "have the gateways write to both stores"],
        ["phase new", "have them read from the new store"],
        ["phase old", "go back to the old store alone"],
      ],
      pattern: /^(\w+)$/,
      run: (phase) => operator.schedule(`phase ${phase}`),
    },
    {
      help: [["backfill", "backfill the new store through the first gateway"]],
      pattern: /^$/,
      run: () => operator.schedule("backfill"),
    },
    {
      help: [
        ["cutover freeze", "make the gateways hold all writes"],
        ["cutover newOnly", "resume writes, without the old store"],
      ],
      pattern: /^(\w+)$/,
      run(stage) {
        requirePart(host, "18.5", "The cutover");
        operator.schedule(`cutover ${stage}`);
      },
    },
  ];
}
