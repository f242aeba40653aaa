namespace Barnabas.Client.Sharing.Sessions;

/// <summary>What a consumer says about an acquired offset, with the values of the protocol.</summary>
internal enum AcknowledgeType : sbyte
{
    /// <summary>The offset has no record for the application: it is a control record, or was removed by compaction.</summary>
    Gap = 0,
    Accept = 1,
    Release = 2,
    Reject = 3,
    Renew = 4,
}
