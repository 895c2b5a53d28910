import { todo } from "#lib/exercise";

/** This design leaves 19.8 out. The solution's file would extend classes that it doesn't have. */
export class SplittingDatabase {
  constructor() {
    todo("19.8");
  }
}
