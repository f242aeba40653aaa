namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>Why a hosted consumer stops handling partitions.</summary>
internal enum DrainReason
{
    /// <summary>A rebalance, a replay or a failure. Handlers are cancelled if they take too long.</summary>
    Handover,

    /// <summary>Another member may have the partitions already. Handlers are cancelled at once.</summary>
    Lost,

    /// <summary>The host stops. Handlers are cancelled when its shutdown timeout expires.</summary>
    Shutdown,
}
