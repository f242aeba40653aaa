using Barnabas.Metadata.Control.Cluster;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Tells whether the controller may have given this broker's partitions to others without this broker knowing. The doubt
/// begins before <see cref="SickBrokers"/> can reach a verdict. Has no clock of its own. Thread-safe.
/// </summary>
/// <param name="sessionMs"><c>broker.session.timeout.ms</c></param>
internal sealed class LeaderLease(long sessionMs)
{
    /// <summary>
    /// How long a doubt outlasts its reason. The first response after a pause may come from this node's own controller,
    /// which does not know yet that it has been replaced.
    /// </summary>
    public const long SettleMs = 2000;

    private const long Unlimited = long.MaxValue;

    private readonly Lock _gate = new();
    private long _endMs = Unlimited;
    private long _doubtEndMs = long.MinValue;
    private long _rebalanceEndMs = long.MinValue;
    private long _lapsedMs;

    /// <summary>The caller reads the clock, because after a pause the queued requests run before any timer.</summary>
    public bool IsInDoubt(long nowMs) => nowMs >= Volatile.Read(ref _endMs) || nowMs < Volatile.Read(ref _doubtEndMs);

    /// <summary>Whether the controller may be giving partitions to their preferred replicas.</summary>
    public bool ExpectsRebalance(long nowMs) => nowMs < Volatile.Read(ref _rebalanceEndMs);

    /// <summary>Called for each response that announces the periodic rebalance, which they do until it has taken place.</summary>
    public void OnRebalanceNear(long nowMs, int intervalMs) => Volatile.Write(ref _rebalanceEndMs, nowMs + intervalMs + SettleMs);

    /// <summary>Takes a heartbeat with vitals that the controller has accepted.</summary>
    public void Renew(long sentMs, long nowMs, int intervalMs)
    {
        lock (_gate)
        {
            if (nowMs >= _endMs || _lapsedMs > 0)
            {
                Volatile.Write(ref _doubtEndMs, nowMs + SettleMs);
            }

            _lapsedMs = 0;
            Volatile.Write(ref _endMs, sentMs + SickBrokers.MaxSilenceMs(intervalMs) - intervalMs);
        }
    }

    /// <summary>Called when the controller says that this broker has a symptom.</summary>
    public void OnSuspected(long nowMs)
    {
        lock (_gate)
        {
            Volatile.Write(ref _doubtEndMs, nowMs + SettleMs);
        }
    }

    /// <summary>Called regularly, after a wait of <paramref name="waitMs"/>, not counting any pause of the process.</summary>
    public void OnTick(long nowMs, int waitMs)
    {
        lock (_gate)
        {
            // This may be the last broker alive. It then serves acks=1 for topics that have opted out of the commit.
            _lapsedMs += nowMs >= _endMs ? waitMs : 0;
            if (_lapsedMs >= sessionMs)
            {
                Volatile.Write(ref _endMs, Unlimited);
            }
        }
    }

    /// <summary>Called while no controller judges this broker.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            _lapsedMs = 0;
            Volatile.Write(ref _endMs, Unlimited);
        }
    }
}
