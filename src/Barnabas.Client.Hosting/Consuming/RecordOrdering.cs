namespace Barnabas.Client.Hosting.Consuming;

/// <summary>Which records a hosted consumer handles one after the other, while it handles others in parallel.</summary>
public enum RecordOrdering
{
    /// <summary>The records of a partition whose keys have the same bytes. Records without a key are handled in any order.</summary>
    ByKey,

    /// <summary>All records of a partition.</summary>
    ByPartition,
}
