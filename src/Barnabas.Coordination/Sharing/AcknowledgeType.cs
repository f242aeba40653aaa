namespace Barnabas.Coordination.Sharing;

/// <summary>What a consumer says about a record, numbered as on the wire.</summary>
internal enum AcknowledgeType : sbyte
{
    /// <summary>There is no record for the application at this offset.</summary>
    Gap = 0,
    Accept = 1,
    Release = 2,
    Reject = 3,

    /// <summary>The consumer needs more time (KIP-1222).</summary>
    Renew = 4,
}
