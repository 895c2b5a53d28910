/* Release 2.0 renumbered many parts, and only it can convert the data of release 1.3. Later releases just recognize that data. */

/** The version of the parts' numbers. Release 1.3 had the first, and didn't record it. */
export const partNumbering = 2;

/** The name of the file, or of the key in a browser, with which release 2.0 marked the progress that has its numbers. */
export const numberingMarker = `part-numbering-${partNumbering}`;

/** The numbers that meant other work in release 1.3. */
export const renumberedParts = `02.1 02.2 02.3 03.7 03.8 05.1 07.2 07.3 07.4 07.5 07.6 07.7 09.2
  12.5 12.6 13.4 15.1 15.2 16.1 17.1 17.2 17.3 18.1 18.3 18.4 18.5 18.6 18.7`.split(/\s+/);

/** Tells the owner of a workbook or an archive from release 1.3 what to do. */
export const oldReleaseAdvice =
  "It has to pass through release 2.0 first, which gives the parts their new numbers. " +
  'See "Work from release 1.3" in docs/upgrading.md, or if you are in a class, ask your instructor.';
