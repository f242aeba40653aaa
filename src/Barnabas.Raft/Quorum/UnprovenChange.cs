using Barnabas.Raft.Log;
using Barnabas.Raft.Snapshots;

namespace Barnabas.Raft.Quorum;

/// <summary>A leader wants this node to give up records, and nothing proves that the leader continues the committed ones.</summary>
/// <param name="Log">This node's log, which is still unchanged.</param>
/// <param name="KnownCommit">The records below this offset are certainly committed.</param>
/// <param name="Snapshot">The snapshot that replaces the log, or null for a truncation.</param>
/// <param name="EndOffset">The end of the log after the change.</param>
internal sealed record UnprovenChange(MetadataLog Log, long KnownCommit, Snapshot? Snapshot, long EndOffset);
