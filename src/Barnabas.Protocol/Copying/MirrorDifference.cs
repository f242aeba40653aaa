namespace Barnabas.Protocol.Copying;

/// <summary>The names are recorded in the destination, and <c>--accept</c> takes them in lower case.</summary>
internal enum DifferenceKind
{
    /// <summary>A selected topic or partition is not being mirrored.</summary>
    Missing,

    /// <summary>A topic or partition cannot follow the source.</summary>
    Held,

    /// <summary>The destination has deleted records that the source keeps, or is about to.</summary>
    Records,

    /// <summary>The replication factor or <c>min.insync.replicas</c> is lower than in the source.</summary>
    Replicas,

    /// <summary>A group has other offsets than in the source, and mirroring does not correct them.</summary>
    Offsets,

    /// <summary>Records or group offsets are behind. Mirroring removes this difference by itself.</summary>
    Stale,
}

/// <summary>One way in which a mirror's destination differs from its source. Immutable.</summary>
/// <param name="Kind">What differs.</param>
/// <param name="Topic">The topic, which the destination may lack. Empty if any topic may be affected.</param>
/// <param name="Message">Sentences that name the topic or group, the consequence and the remedy.</param>
internal sealed record MirrorDifference(DifferenceKind Kind, string Topic, string Message)
{
    /// <summary>The group whose offsets differ; otherwise empty.</summary>
    public string Group { get; init; } = "";

    /// <summary>Whether the difference is only shown, and fails no check.</summary>
    public bool IsAccepted { get; init; }

    /// <summary>The message's first sentence, without the remedy.</summary>
    public string Fact => $"{Message.Split(". ")[0].TrimEnd('.')}.";

    public static MirrorDifference Held(string topic, int? partition, string clause) => new(
        DifferenceKind.Held,
        topic,
        $"{topic}{(partition is null ? "" : $"-{partition}")} is held, because {clause}. Keep the topic as it is with "
        + "'barnabas mirror failover', follow the source again with 'barnabas mirror rejoin', or delete the topic here.");

    /// <summary>Returns null for a line that is cut off. A kind of a later release still fails the checks.</summary>
    public static MirrorDifference? Parse(string line) => line.Split('\t') is [var name, var accepted, var topic, var group, var message]
        ? new MirrorDifference(Enum.TryParse(name, out DifferenceKind kind) ? kind : DifferenceKind.Missing, topic, message)
        {
            Group = Uri.UnescapeDataString(group),
            IsAccepted = accepted == "1",
        }
        : null;

    /// <summary>The line to record.</summary>
    public override string ToString() =>
        $"{Kind}\t{(IsAccepted ? 1 : 0)}\t{Topic}\t{Uri.EscapeDataString(Group)}\t{Message.Replace('\t', ' ').Replace('\n', ' ')}";
}
