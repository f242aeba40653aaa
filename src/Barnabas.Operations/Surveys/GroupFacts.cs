using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Redriving;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.History;

namespace Barnabas.Operations.Surveys;

/// <summary>What the coordinator reports about a group. Null means unknown.</summary>
internal sealed record GroupFacts(string Name)
{
    public const string UnknownState = "Unknown";

    public string State { get; set; } = UnknownState;

    public string Type { get; set; } = "";

    public int? Topics => Lags?.Length;

    public long? Lag { get; set; }

    /// <summary>Of the oldest unread record. A survey does not read records, so only copies for lists have it.</summary>
    public long? AgeMs { get; init; }

    /// <summary>Whether <see cref="AgeMs"/> is a lower bound.</summary>
    public bool MayBeOlder { get; init; }

    /// <summary>Whether an offset stands still while records wait.</summary>
    public bool IsStuck { get; init; }

    /// <summary>Whether such an offset waits for a member that has missed its heartbeat. That offset does not count as stuck.</summary>
    public bool HasSilentMember { get; init; }

    /// <summary>Names what the lag alone would hide.</summary>
    public string? Reason => Lags is null ? null : GroupPosition.NamesOf(Reasons);

    /// <summary>Whether the offsets only record the progress of a mirror or of redrives, so that no consumer is behind.</summary>
    public bool IsBookmark => Name == MirrorProgress.Group || RedriveOf is not null;

    /// <summary>The dead-letter topic whose redrives the group remembers.</summary>
    public string? RedriveOf { get; } = DeadLetterNames.TopicOfGroup(Name);

    internal LagReasons Reasons { get; set; }

    /// <summary>The sum over the partitions whose lag is known. Not counted for a share group, like <see cref="Members"/>.</summary>
    internal long KnownLag { get; set; }

    internal int Members { get; set; }

    /// <summary>Null without <see cref="SurveyParts.Commits"/>.</summary>
    internal ImmutableDictionary<TopicPartition, long>? Commits { get; set; }

    /// <summary>Whether the group has only commits, and never had members.</summary>
    internal bool IsSimple { get; set; }

    internal bool IsQueue => Type.Equals("share", StringComparison.OrdinalIgnoreCase);

    /// <summary>For each topic in which the group has commits or assigned partitions, or start offsets if it is a share group.</summary>
    internal (string Topic, long? Lag, LagReasons Reasons)[]? Lags { get; set; }

    /// <summary>The last round of the survey in which the group was listed.</summary>
    internal int Round { get; set; }
}
