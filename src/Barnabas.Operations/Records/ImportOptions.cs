namespace Barnabas.Operations.Records;

/// <summary>The user's choices for a <see cref="RecordImport"/>. Null leaves a decision to its checks. Immutable.</summary>
internal sealed record ImportOptions(string Topic)
{
    /// <summary>The partition of every record.</summary>
    public int? Partition { get; init; }

    public bool? KeepsPartitions { get; init; }

    public bool? KeepsTimestamps { get; init; }

    /// <summary>Whether text is sent as it is, whatever schema the topic or the record has.</summary>
    public bool IsRaw { get; init; }

    /// <summary>Whether exact bytes are sent without comparing them with the text beside them.</summary>
    public bool PrefersBytes { get; init; }

    /// <summary>Whether newly encoded records name their schema in a header instead of a prefix.</summary>
    public bool SchemaIdInHeader { get; init; }
}
