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

    /// <summary>Whether text is encoded even for a topic of plain records, and refused if the registry cannot check it.</summary>
    public bool RequiresRegistry { get; init; }

    /// <summary>
    /// Whether the topic's newest keys (for true) or values name schemas; null if that is unknown. Called only if their
    /// subject exists or the registry fails, and before the first key or value is sent.
    /// </summary>
    public Func<bool, bool?>? NamesSchemas { get; init; }

    /// <summary>
    /// Whether exact bytes are refused unless they name a schema of the topic. Otherwise they only cause a warning,
    /// because scripts for 0.5.0 copy such records.
    /// </summary>
    public bool ChecksBytes { get; init; }

    /// <summary>How the front end's user sets <see cref="IsRaw"/>.</summary>
    public string RawAdvice { get; init; } = "Add --raw to send the text as it is.";

    /// <summary>Whether newly encoded records name their schema in a header instead of a prefix.</summary>
    public bool SchemaIdInHeader { get; init; }
}
