namespace Barnabas.Storage.Logs;

/// <summary>
/// The role of a replicated log: this broker is the leader of an epoch, or follows another leader. Operations of an earlier role are rejected under the append
/// lock, because they may have been decided before the role changed.
/// </summary>
internal readonly record struct LogRole(bool IsLeader, int Epoch);
