// Sample server responses for the tests of the cluster view.

/** Returns a STATUS response for a cluster of three. */
export function status({ primary = null, term = 1, down = [], upSince = 0, index = 10, tolerated = 1, why, solo = false }) {
  const servers = ['1', '2', '3'].map((id) => ({
    server_id: id, host: '127.0.0.1', client_port: 9_000 + Number(id), role: id === primary ? 'PRIMARY' : 'BACKUP', term, up: !down.includes(id),
    last_index: index, commit_index: index, applied_index: index, voter: true, lag_ms: 0, clients: 2, version: '1', up_since: upSince,
  }));
  return { servers, primary, term, quorum: 2, failures_tolerated: tolerated, solo, ...(why && { why }) };
}

/** Returns a term in the format of ELECTIONS. */
export function election(term, primary, time, more = {}) {
  return { term, primary, time, votes: [], ...more };
}
