using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Voters;

/// <summary>
/// The voters at every point of the log. A change counts from the moment that it is appended here, not when it is committed, and is undone if the log is truncated
/// (KIP-853). Changed by the quorum's loop; reading is thread-safe.
/// </summary>
internal sealed class VoterHistory
{
    /// <summary>The pseudo-offset of voters that come from the configuration or the bootstrap snapshot instead of a log record.</summary>
    private const long BeforeLog = -1;

    private readonly VoterSet _configured;
    private volatile Entry[] _entries;

    /// <param name="configured">The voters of <c>controller.quorum.voters</c>, which count as long as the log names none.</param>
    public VoterHistory(VoterSet configured)
    {
        _configured = configured;
        _entries = [new Entry(BeforeLog, new VoterState(0, configured))];
    }

    /// <summary>The current voters.</summary>
    public VoterState Current => _entries[^1].State;

    /// <summary>The offset of the last change, or -1 if the log has none.</summary>
    public long LastChange => _entries[^1].Offset;

    /// <summary>The voters as of an exclusive end offset.</summary>
    public VoterState At(long endOffset) => (Array.FindLast(_entries, entry => entry.Offset < endOffset) ?? _entries[0]).State;

    public void Append(long offset, VoterChange change) => _entries = [.. _entries, new Entry(offset, Current.After(change))];

    public void Truncate(long endOffset) => _entries = [.. _entries.Where(entry => entry.Offset < endOffset)];

    /// <summary>Starts over after a snapshot.</summary>
    public void RestartAfter(OffsetAndEpoch snapshot, VoterSetState voters) => RestartAfter(snapshot, voters is { IsDynamic: true, Voters: { } record }
        ? new VoterState(voters.KRaftVersion, VoterRecords.Read(record))
        : new VoterState(voters.KRaftVersion, _configured));

    public void RestartAfter(OffsetAndEpoch snapshot, VoterState voters) => _entries = [new Entry(snapshot.Offset - 1, voters)];

    private sealed record Entry(long Offset, VoterState State);
}
