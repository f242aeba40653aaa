using Barnabas.Metadata.Sickness;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Judges whether one broker holds up the commits of the partitions that this broker leads. Each round takes a sample of
/// every busy partition. A pure state machine, owned by <see cref="FollowerLinks"/>.
/// </summary>
internal sealed class FollowerLink(int brokerId, long epoch)
{
    public const int StallMs = 500;
    public const int MinDelayMs = 50;

    /// <summary>How many times longer than the other followers, and than usual, a follower may take.</summary>
    public const int Factor = 3;

    /// <summary>About two seconds.</summary>
    private const int MaxLateRounds = 10;

    /// <summary>The first round after a pause of this process may come before the requests that have waited meanwhile.</summary>
    private const int MinStalledRounds = 2;

    /// <summary>A symptom counts as present for this long. That also bridges a change of the active controller.</summary>
    private const long SymptomLastsMs = 5000;

    /// <summary>A follower repeats its <see cref="FlushDelay"/> at least three times within this time.</summary>
    private const long QueueLastsMs = 1500;

    private readonly Probation _probation = new();

    /// <summary>The recent waits of the broker's flushes that only a queue has caused.</summary>
    private readonly Queue<(int WaitMs, long AtMs)> _queueWaits = new();
    private long _queueWaitMs;
    private Round _round;
    private double? _usualMs;
    private double _lateRounds;
    private int _stalledRounds;
    private (SickBroker Sign, long AtMs)? _seen;
    private (SickBroker Sign, long AtMs)? _reported;

    public long Epoch => epoch;

    /// <summary>Null while the broker is trusted.</summary>
    public SickBroker? Verdict { get; private set; }

    /// <summary>Adds a partition's sample, with the delay of its quickest other follower.</summary>
    public void Observe(in CopyDelay delay, long othersMs)
    {
        double allowedMs = Factor * Math.Max(Math.Max(othersMs, _queueWaitMs), _usualMs ?? 0);
        _round.Samples++;
        _round.TotalMs += delay.Ms;
        _round.Late += delay.Ms >= MinDelayMs + allowedMs ? 1 : 0;
        _round.HasProgress |= delay.HasProgress;
        _round.StalledMs = Math.Max(_round.StalledMs, delay.Ms >= StallMs + allowedMs ? delay.Ms : 0);
    }

    /// <summary>The broker is catching up with a partition, and its large fetches may delay the others.</summary>
    public void ObserveCatchUp() => _round.IsCatchingUp = true;

    /// <summary>Allows for the time that the broker's flushes have waited behind other syncs. Call it before the round's samples.</summary>
    public void OnQueued(int waitMs, long nowMs)
    {
        _queueWaits.Enqueue((waitMs, nowMs));
        _queueWaitMs = Math.Max(_queueWaitMs, waitMs);
    }

    /// <summary>Takes the controller's verdict, which has the better evidence.</summary>
    public void OnReported(SickBroker sick, long atMs) => _reported = (sick, atMs);

    /// <summary>Ends a round. Its samples say nothing about the follower if this process was paused.</summary>
    public void Judge(long nowMs, bool wasPaused)
    {
        if (!wasPaused && SymptomMs(_probation.IsRunning(nowMs)) is { } delayMs)
        {
            _probation.Restart(nowMs, isLasting: _lateRounds >= MaxLateRounds);
            _seen = (new SickBroker(brokerId, epoch, Symptom.SlowCopies, (int)Math.Min(delayMs, int.MaxValue)), nowMs);
        }

        _round = default;
        while (_queueWaits.TryPeek(out var oldest) && nowMs - oldest.AtMs >= QueueLastsMs)
        {
            _queueWaits.Dequeue();
            _queueWaitMs = _queueWaits.Count == 0 ? 0 : _queueWaits.Max(static wait => wait.WaitMs);
        }

        SickBroker? reported = nowMs - _reported?.AtMs < SymptomLastsMs ? _reported!.Value.Sign : null;
        SickBroker? seen = _probation.IsRunning(nowMs) ? _seen!.Value.Sign with { IsRecovering = nowMs - _seen.Value.AtMs >= SymptomLastsMs } : null;
        SickBroker? verdict = reported is { IsRecovering: true } && seen is { IsRecovering: false } ? seen : reported ?? seen;
        Verdict = verdict is { IsRecovering: true } ? verdict with { ProbationLeftMs = ProbationLeftMs(nowMs, reported) } : verdict;
    }

    /// <summary>The broker returns when both this leader's probation and the controller's have ended.</summary>
    private int? ProbationLeftMs(long nowMs, SickBroker? reported)
    {
        if (reported is null)
        {
            return (int)(_probation.EndMs - nowMs);
        }

        long? reportedEndMs = _reported!.Value.AtMs + reported.ProbationLeftMs + SymptomLastsMs;
        return reportedEndMs is { } endMs ? (int)(Math.Max(endMs, _probation.EndMs) - nowMs) : null;
    }

    private long? SymptomMs(bool isOnProbation)
    {
        _stalledRounds = _round is { Late: > 0, HasProgress: false } ? _stalledRounds + 1 : 0;
        if (_stalledRounds >= MinStalledRounds && _round.StalledMs > 0)
        {
            return _round.StalledMs;
        }

        if (_round.Samples == 0)
        {
            _lateRounds = Math.Max(_lateRounds - 0.1, 0);
            return null;
        }

        long meanMs = _round.TotalMs / _round.Samples;
        if (_usualMs is not null && 2 * _round.Late > _round.Samples)
        {
            _lateRounds = Math.Min(_lateRounds + (_round.IsCatchingUp ? 0 : 1), MaxLateRounds);
            return _lateRounds >= (isOnProbation ? MaxLateRounds / 2 : MaxLateRounds) ? meanMs : null;
        }

        _lateRounds = Math.Max(_lateRounds - 1, 0);
        if (_round.HasProgress)
        {
            // The usual delay rises slowly, so that a sickness does not become usual before it is noticed.
            _usualMs = _usualMs is { } usual ? usual + ((meanMs - usual) / (meanMs < usual ? 8 : 64)) : meanMs;
        }

        return null;
    }

    private struct Round
    {
        public int Samples;
        public int Late;
        public long TotalMs;
        public long StalledMs;
        public bool HasProgress;
        public bool IsCatchingUp;
    }
}
