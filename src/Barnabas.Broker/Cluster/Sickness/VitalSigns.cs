using Barnabas.Metadata.Control.Cluster;
using Barnabas.Metadata.Sickness;

namespace Barnabas.Broker.Sickness;

/// <summary>Turns a broker's samples of itself into its <see cref="Vitals"/>. A pure state machine, owned by one loop.</summary>
internal sealed class VitalSigns(int heartbeatIntervalMs)
{
    /// <summary>The waits between samples differ, or the samples would fall into step with a process that is paused regularly.</summary>
    private static readonly int[] WaitsMs = [100, 200, 300, 150, 250];

    private readonly RecentMedian _writes = new();
    private readonly RecentMedian _flushes = new();
    private readonly RecentMedian _syncSteps = new();
    private readonly RecentMedian _pauses = new();
    private int _turn;

    /// <summary>How long to wait for the next sample.</summary>
    public int WaitMs => WaitsMs[_turn];

    /// <summary>Whether this process was held up before the latest sample for so long that its peers look slow.</summary>
    public bool WasPaused { get; private set; }

    /// <summary>The latest sample of a flush, or 0.</summary>
    public long LatestFlushMs { get; private set; }

    /// <summary>
    /// Takes a sample: how long the wait has really lasted, and the duration of a write, a flush and a step between syncs,
    /// if there were any.
    /// </summary>
    public Vitals Sample(long nowMs, long waitedMs, long? writeMs, long? flushMs, bool isCompacting = false, long? syncStepMs = null)
    {
        LatestFlushMs = flushMs ?? LatestFlushMs;

        // Compaction can keep a healthy disk busy for seconds, so only a flush that hangs says something meanwhile.
        flushMs = isCompacting && flushMs < SickBrokers.HungMs ? null : flushMs;
        long pauseMs = Math.Max(waitedMs - WaitMs, 0);
        WasPaused = pauseMs >= WaitsMs[0];
        _turn = (_turn + 1) % WaitsMs.Length;
        return new Vitals(heartbeatIntervalMs, _writes.Add(nowMs, writeMs), _flushes.Add(nowMs, flushMs), _pauses.Add(nowMs, pauseMs))
        {
            // Only the steps during flushes can explain those flushes.
            SyncStepMs = _syncSteps.Add(nowMs, flushMs is null ? null : syncStepMs ?? flushMs),
        };
    }

    /// <summary>
    /// Covers three seconds on a busy broker, and more on a quiet one. The result falls as soon as the latest samples have,
    /// because moving leadership after the trouble is over helps nobody.
    /// </summary>
    private sealed class RecentMedian
    {
        private const int MaxSamples = 15;
        private const int LatestSamples = 3;
        private const long MaxAgeMs = 30_000;

        private readonly Queue<(long AtMs, int Value)> _samples = new();

        public int Add(long nowMs, long? value)
        {
            if (value is { } sample)
            {
                _samples.Enqueue((nowMs, (int)Math.Min(sample, int.MaxValue)));
            }

            while (_samples.TryPeek(out var oldest) && (_samples.Count > MaxSamples || nowMs - oldest.AtMs > MaxAgeMs))
            {
                _samples.Dequeue();
            }

            Span<int> sorted = stackalloc int[_samples.Count];
            int count = 0;
            foreach (var (_, known) in _samples)
            {
                sorted[count++] = known;
            }

            if (2 * count <= MaxSamples)
            {
                return Vitals.Unknown;
            }

            int slowestLatest = 0;
            foreach (int latest in sorted[^LatestSamples..])
            {
                slowestLatest = Math.Max(slowestLatest, latest);
            }

            sorted.Sort();
            return Math.Min(sorted[(count - 1) / 2], slowestLatest);
        }
    }
}
