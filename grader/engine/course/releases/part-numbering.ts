/* Release 2.0 renumbered many parts, and only it can convert the data of release 1.3. Later releases just recognize that data. */

/** The version of the parts' numbers. Release 1.3 had the first, and didn't record it. */
export const partNumbering = 2;

/** The name of the file, or of the key in a browser, with which release 2.0 marked the progress that has its numbers. */
export const numberingMarker = `part-numbering-${partNumbering}`;

/** The chapters in which a number means another part than it did in release 1.3. */
export const renumberedChapters = ["02", "03", "05", "07", "09", "12", "13", "15", "16", "17", "18"];

/** Tells the owner of a workbook or an archive from release 1.3 what to do. */
export const oldReleaseAdvice =
  "It has to pass through release 2.0 first, which gives the parts their new numbers. " +
  'See "Work from release 1.3" in chapters/reference.md.';
