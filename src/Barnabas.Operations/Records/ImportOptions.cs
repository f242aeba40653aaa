using Barnabas.Schemas.Remote;

namespace Barnabas.Operations.Records;

/// <summary>The user's choices for a <see cref="RecordImport"/>. Null leaves a decision to its checks. Immutable.</summary>
internal sealed record ImportOptions(string Topic)
{
    /// <summary>The partition of every record.</summary>
    public int? Partition { get; init; }

    public bool? KeepsPartitions { get; init; }

    public bool? KeepsTimestamps { get; init; }

    /// <summary>Whether text is sent as it is, unless <see cref="KeyType"/> or <see cref="ValueType"/> names its schema.</summary>
    public bool IsRaw { get; init; }

    public bool IsAllRaw => IsRaw && KeyType is null && ValueType is null;

    /// <summary>Whether exact bytes are sent without comparing them with the text beside them.</summary>
    public bool PrefersBytes { get; init; }

    /// <summary>Whether text is encoded even for a topic of plain records, and refused if the registry cannot check it.</summary>
    public bool RequiresRegistry { get; init; }

    /// <summary>The records are written like these, unless the user has chosen otherwise.</summary>
    public TopicSample Sample { get; init; } = TopicSample.None;

    public KeyHashing? Hashing { get; init; }

    /// <summary>A record's name, a Protobuf message, a subject or an id, with which the keys are encoded.</summary>
    public string? KeyType { get; init; }

    /// <summary>The same for the values.</summary>
    public string? ValueType { get; init; }

    /// <summary>How the front end's user sets <see cref="IsRaw"/>.</summary>
    public string RawAdvice { get; init; } = "Add --raw to send the text as it is.";

    /// <summary>What the front end's user can do about exact bytes that name no schema of the topic.</summary>
    public string BytesAdvice { get; init; } =
        "To convert such records, export them with 'consume --decode'. Add --raw to send the bytes as they are.";

    /// <summary>How the front end's user gives the records the current time. Continues "or".</summary>
    public string NewTimestampsAdvice { get; init; } = "add --new-timestamps";

    /// <summary>How the front end's user chooses a key's partition.</summary>
    public string HashChoice { get; init; } = "--partitioner or --partition";

    /// <summary>How the front end's user chooses the type of the "key" or the "value".</summary>
    public Func<string, string> TypeChoice { get; init; } = static part => $"--{part}-schema";

    /// <summary>Lets a server reserve the memory of a schema. Called once for each.</summary>
    public Action<RemoteSchema>? BeforeParsing { get; init; }

    /// <summary>Whether newly encoded records name their schema in a header instead of a prefix.</summary>
    public bool SchemaIdInHeader { get; init; }
}
