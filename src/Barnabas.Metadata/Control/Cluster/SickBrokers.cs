using Barnabas.Metadata.Images;
using Barnabas.Metadata.Sickness;

namespace Barnabas.Metadata.Control.Cluster;

/// <summary>
/// Decides which brokers are sick, from their heartbeats. Only a broker that sends <see cref="Vitals"/> is judged, and only
/// against the others. Not replicated: a new controller judges anew within seconds. Owned by the controller's loop.
/// </summary>
internal sealed class SickBrokers(BrokerSessions sessions)
{
    public const int MissedHeartbeats = 4;
    public const int MinSilenceMs = 2000;

    /// <summary>Brokers that slow down together do not report it at the same moment.</summary>
    public const int ConfirmedAfterMs = 1900;

    /// <summary>How many times slower than most other brokers a broker has to be.</summary>
    public const int Factor = 4;

    /// <summary>From this delay on, a broker is also compared with idle ones. The followers of a leader that hangs are idle.</summary>
    public const int HungMs = 1000;

    /// <summary>A longer gap between reviews means that the controller itself was paused, and may have missed heartbeats.</summary>
    private const long MaxReviewGapMs = 1500;

    private static readonly (Symptom Symptom, int MinMs, Func<Vitals, int> Of)[] Figures =
    [
        (Symptom.Starved, 50, static vitals => vitals.PauseMs),
        (Symptom.SlowWrites, 50, static vitals => vitals.WriteMs),
        (Symptom.SlowFlushes, 50, static vitals => vitals.FlushMs),
    ];

    private readonly SortedDictionary<int, Chart> _charts = [];
    private long _reviewedMs = long.MinValue / 2;
    private long _awakeSinceMs;

    /// <summary>The brokers that are sick or on probation, as of the last review.</summary>
    public IEnumerable<SickBroker> All => _charts.Values.Select(static chart => chart.Verdict).OfType<SickBroker>();

    /// <summary>A broker whose heartbeats are missing for this long is sick.</summary>
    public static long MaxSilenceMs(int intervalMs) => Math.Max(MinSilenceMs, (long)MissedHeartbeats * intervalMs);

    /// <summary>Whether a broker has a symptom, confirmed or not, or is on probation, in which a symptom needs no confirmation.</summary>
    public bool IsSuspected(int brokerId) => _charts.GetValueOrDefault(brokerId) is { } chart && (chart.Sign ?? chart.Verdict) is not null;

    public bool IsSick(int brokerId) => _charts.GetValueOrDefault(brokerId)?.Verdict is not null;

    /// <summary>The brokers whose probation has ended after a time.</summary>
    public IEnumerable<int> RecoveredAfter(long timeMs) =>
        from entry in _charts where entry.Value.Verdict is null && entry.Value.Probation.EndMs > timeMs select entry.Key;

    public void Clear()
    {
        _charts.Clear();
        _reviewedMs = long.MinValue / 2;
    }

    /// <summary>Takes a heartbeat. <paramref name="isExpected"/> says whether the next one should come on time.</summary>
    public void OnHeartbeat(BrokerRegistration broker, Vitals? vitals, bool isExpected)
    {
        if (vitals is null || _charts.GetValueOrDefault(broker.Id)?.Epoch != broker.Epoch)
        {
            _charts.Remove(broker.Id);
        }

        if (vitals is { } reported)
        {
            _charts.TryAdd(broker.Id, new Chart(broker.Epoch));
            _charts[broker.Id].Vitals = reported;
            _charts[broker.Id].IsExpected = isExpected;
        }
    }

    /// <summary>Call it at least once a second. The broker <paramref name="localId"/> needs no heartbeats to be alive.</summary>
    public void Review(ClusterImage cluster, int? localId, long nowMs)
    {
        _awakeSinceMs = nowMs - _reviewedMs > MaxReviewGapMs ? nowMs : _awakeSinceMs;
        _reviewedMs = nowMs;
        foreach (int id in _charts.Keys.Where(id => cluster.Broker(id)?.Epoch != _charts[id].Epoch).ToArray())
        {
            _charts.Remove(id);
        }

        foreach (var (id, chart) in _charts)
        {
            // A broker that was fenced for its silence is not on probation before it is back.
            bool isJudged = cluster.IsActive(id) || chart.Verdict is not null;
            chart.Sign = isJudged ? (id == localId ? null : Silence(id, chart, nowMs)) ?? Slowness(id, chart, cluster) : null;
            chart.SignSinceMs = chart.Sign is null ? null : chart.SignSinceMs ?? nowMs;
        }

        int suspects = _charts.Count(entry => cluster.IsActive(entry.Key) && (entry.Value.Sign ?? entry.Value.Verdict) is not null);
        bool isMinority = 2 * suspects < cluster.Brokers.Keys.Count(cluster.IsActive);
        foreach (Chart chart in _charts.Values)
        {
            bool isConfirmed = chart.Sign?.Symptom == Symptom.Silent || nowMs - chart.SignSinceMs >= ConfirmedAfterMs;
            if (chart.Sign is { } sign && (chart.Verdict is not null || (isConfirmed && isMinority)))
            {
                chart.Probation.Restart(nowMs, isLasting: isConfirmed);
                chart.Verdict = sign;
            }
            else if (chart.Verdict is { } verdict)
            {
                long leftMs = chart.Probation.EndMs - nowMs;
                chart.Verdict = leftMs > 0 ? verdict with { IsRecovering = true, ProbationLeftMs = (int)leftMs } : null;
            }
        }
    }

    /// <summary>An idle broker shows nothing about its disk, so it stands for the slowest disk that does not hang.</summary>
    private static bool IsMuchSlower(int ownMs, int stepMs, int otherMs) => otherMs == Vitals.Unknown
        ? stepMs is Vitals.Unknown or >= HungMs
        : (long)Factor * otherMs <= ownMs && !SyncQueue.Explains(stepMs, otherMs);

    private SickBroker? Silence(int id, Chart chart, long nowMs)
    {
        long silentMs = Math.Min(sessions.SilenceMs(id, nowMs), nowMs - _awakeSinceMs);
        return chart.IsExpected && silentMs >= MaxSilenceMs(chart.Vitals.IntervalMs)
            ? new SickBroker(id, chart.Epoch, Symptom.Silent, (int)Math.Min(silentMs, int.MaxValue))
            : null;
    }

    private SickBroker? Slowness(int id, Chart chart, ClusterImage cluster)
    {
        foreach (var (symptom, _, figureOf) in Figures.Where(figure => figure.Of(chart.Vitals) >= figure.MinMs))
        {
            int own = figureOf(chart.Vitals);
            int[] others =
            [
                .. from other in _charts
                   let figure = figureOf(other.Value.Vitals)
                   where other.Key != id && cluster.IsActive(other.Key) && (figure != Vitals.Unknown || own >= HungMs)
                   select figure,
            ];
            int stepMs = symptom == Symptom.SlowFlushes ? chart.Vitals.SyncStepMs : Vitals.Unknown;
            if (2 * others.Count(figure => IsMuchSlower(own, stepMs, figure)) > others.Length)
            {
                return new SickBroker(id, chart.Epoch, symptom, own);
            }
        }

        return null;
    }

    /// <summary>What is known about one registration of a broker.</summary>
    private sealed class Chart(long epoch)
    {
        public long Epoch => epoch;

        public Probation Probation { get; } = new();

        public Vitals Vitals { get; set; }

        public bool IsExpected { get; set; }

        /// <summary>The symptom at the last review, confirmed or not.</summary>
        public SickBroker? Sign { get; set; }

        public long? SignSinceMs { get; set; }

        public SickBroker? Verdict { get; set; }
    }
}
