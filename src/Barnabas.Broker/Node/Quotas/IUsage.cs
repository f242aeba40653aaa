namespace Barnabas.Broker.Quotas;

/// <summary>How much of a quota has been used.</summary>
internal interface IUsage
{
    /// <summary>Whether everything that was recorded has expired, so that the usage can be discarded.</summary>
    bool IsIdle(long nowMs);
}
