// This design doesn't use this file. It is empty so that it shadows the solution's.
export {};
