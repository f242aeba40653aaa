namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>The lock of one delivery.</summary>
/// <param name="Session">Ends the lock when it ends.</param>
/// <param name="LeaderEpoch">Of the leader that gave it.</param>
/// <param name="Since">When the leader responded. The lock began then at the latest.</param>
/// <param name="Until">The earliest time at which it may expire.</param>
internal sealed record RecordLock(SessionHistory Session, int LeaderEpoch, long Since, long Until);
