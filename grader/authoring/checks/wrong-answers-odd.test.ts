import { testWrongAnswers } from "./wrong-answers.ts";

testWrongAnswers(1);
