import type { Exercise } from "#protocol/12-raft";
import type { QuestionTemplate } from "../../course/question.ts";
import { comesBack, vote, whoCanWin } from "./questions/elections.ts";
import { committed, overwritten, survives } from "./questions/logs.ts";

export const templates: readonly QuestionTemplate<Exercise>[] = [
  vote("12.1", false),
  whoCanWin,
  survives,
  overwritten,
  committed,
  vote("12.3", true),
  comesBack,
];
