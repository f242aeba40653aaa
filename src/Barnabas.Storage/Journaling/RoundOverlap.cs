using Barnabas.Storage.Disk.Watching;

namespace Barnabas.Storage.Journaling;

/// <summary>
/// Decides how many rounds may run at once. A flush that arrives during a round otherwise waits for that round and for
/// its own. But overlapping costs CPU, and a volume that queues the syncs makes every round longer. Not thread-safe.
/// </summary>
/// <param name="min">The lowest limit.</param>
internal sealed class RoundOverlap(int min)
{
    public const int Max = 4;

    /// <summary>The limit changes by one after so many rounds.</summary>
    private const int Window = 16;

    /// <summary>Fewer overlapping rounds in a window tell nothing about the volume.</summary>
    private const int MinSamples = 4;

    /// <summary>A sync that takes so many times as long as a lone one has queued.</summary>
    private const double QueuedFactor = 1.4;

    /// <summary>The longest pause, in windows, between two attempts to overlap more.</summary>
    private const int MaxBackoff = 64;

    private readonly int _min = min;
    private TimeSpan _lone;
    private Counts _counts;
    private int _backoff = 1;
    private int _pause;

    public int Limit { get; private set; } = min;

    /// <param name="syncTime">How long the sync of a round has taken.</param>
    /// <param name="hasOverlapped">Whether another round was running when this one began.</param>
    public void OnRound(TimeSpan syncTime, bool hasOverlapped)
    {
        if (hasOverlapped)
        {
            _counts.Overlapping++;
            _counts.Queued += syncTime > _lone * QueuedFactor ? 1 : 0;
        }
        else
        {
            _lone += (syncTime - _lone) / 4;
        }

        _counts.Quick += syncTime < SyncSpeed.SlowSync ? 1 : 0;
        if (++_counts.Rounds == Window)
        {
            Adapt(_counts);
            _counts = default;
        }
    }

    private void Adapt(Counts counts)
    {
        bool hasSamples = counts.Overlapping >= MinSamples;
        if (counts.Quick > Window / 2)
        {
            Limit = _min;
        }
        else if (hasSamples && counts.Queued > counts.Overlapping / 2)
        {
            Limit = Math.Max(Limit - 1, _min);
            _pause = _backoff;
            _backoff = Math.Min(2 * _backoff, MaxBackoff);
        }
        else if (_pause > 0)
        {
            _pause--;
        }
        else if (Limit >= Max)
        {
            _backoff = 1;
        }
        else if (hasSamples || Limit == 1)
        {
            Limit++;
        }
    }

    private record struct Counts(int Rounds, int Overlapping, int Queued, int Quick);
}
