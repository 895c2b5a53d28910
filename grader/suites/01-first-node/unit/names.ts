/* Names that a program may take for one another, or for something that it knows already. */

/** Counters, beside one called seats. */
export const counterNames = ["", "0", "Seats", "seat", "c1", "c1/1", "constructor", "__proto__"];

/** Clients, of whose names some are the beginning of the next one. */
export const clientNames = ["c1", "c11", "ann", "anna", "constructor"];
