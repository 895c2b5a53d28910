import http from "pouchdb-adapter-http";
import memory from "pouchdb-adapter-memory";
import core from "pouchdb-core";
import replication from "pouchdb-replication";

export const PouchDB = core.plugin(memory).plugin(http).plugin(replication);
