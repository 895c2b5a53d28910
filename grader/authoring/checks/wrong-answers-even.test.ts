import { testVariantCounts, testWrongAnswers } from "./wrong-answers.ts";

testVariantCounts();
testWrongAnswers(0);
