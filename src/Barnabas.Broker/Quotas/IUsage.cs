namespace Barnabas.Broker.Quotas;

/// <summary>How much of a quota has been used.</summary>
internal interface IUsage
{
    /// <summary>Whether nothing that was recorded counts any more, so that the usage can be forgotten.</summary>
    bool IsIdle(long nowMs);
}
