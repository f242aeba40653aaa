using Barnabas.Metadata.Control.Recovery;

namespace Barnabas.Broker.Elections;

/// <summary>
/// Finds the latest epochs of another broker's log. Kafka's protocol only tells where a given epoch ends, so this bisects
/// for the lowest epoch that reaches the log's end, and walks back from there. No I/O; used once.
/// </summary>
/// <param name="end">The log end offset.</param>
/// <param name="leaderEpoch">The current leader epoch, which has no records.</param>
internal sealed class EpochSearch(long end, int leaderEpoch)
{
    private readonly List<(int Epoch, long Start)> _found = [];
    private int _low;
    private int _high = leaderEpoch;

    /// <summary>The log start offset. Until an epoch is found, the log counts as empty.</summary>
    private long _start = end;

    public long End { get; } = end;

    /// <summary>The epoch to ask for next; null when the <see cref="Log"/> is known.</summary>
    public int? Next { get; private set; } = end > 0 ? leaderEpoch / 2 : null;

    public ReplicaLog Log => new(End, [.. _found]);

    /// <summary>The log has neither <see cref="Next"/> nor a later epoch.</summary>
    public void OnUnknownEpoch()
    {
        if (_low < _high)
        {
            Bisect(reachesEnd: true);
        }
        else
        {
            Next = null;
        }
    }

    /// <summary>Takes the latest epoch up to <see cref="Next"/>, and the offset at which the one after it begins.</summary>
    public void OnEpochEnd(int epoch, long endOffset, long logStart)
    {
        _start = logStart;
        if (_low < _high)
        {
            Bisect(reachesEnd: endOffset >= End);
        }
        else if (endOffset < (_found is [var later, ..] ? later.Start : End))
        {
            _found.Insert(0, (Next!.Value + 1, endOffset));
            FindStart(epoch, endOffset);
        }
        else
        {
            Next = null;
        }
    }

    private void Bisect(bool reachesEnd)
    {
        if (reachesEnd)
        {
            _high = Next!.Value;
        }
        else
        {
            _low = Next!.Value + 1;
        }

        if (_low < _high)
        {
            Next = _low + ((_high - _low) / 2);
        }
        else
        {
            FindStart(_low, End);
        }
    }

    private void FindStart(int epoch, long endOffset)
    {
        bool isWanted = endOffset > _start && _found.Count < ReplicaLog.MaxEpochs;
        Next = isWanted && epoch > 0 ? epoch - 1 : null;
        if (isWanted && epoch == 0)
        {
            _found.Insert(0, (0, _start));
        }
    }
}
