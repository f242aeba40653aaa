using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.OwnMessages;

namespace Barnabas.Metadata.Status;

/// <summary>Something that is wrong with a cluster now. Immutable.</summary>
/// <param name="Code">The code of a <see cref="ProblemKind"/>.</param>
/// <param name="IsCritical">Whether clients fail or data is lost now. Other problems are risks.</param>
/// <param name="Text">What is wrong. A node's text and fix name no topic or group, because ACLs may hide those.</param>
/// <param name="Fix">What to do, with commands in backticks.</param>
internal sealed record Problem(string Code, bool IsCritical, string Text, string Fix)
{
    public const int MaxDetails = 8;

    /// <summary>In Unix milliseconds; null if unknown.</summary>
    public long? SinceMs { get; init; }

    public IReadOnlyList<int> Nodes { get; init; } = [];

    public IReadOnlyList<PartitionName> Partitions { get; init; } = [];

    /// <summary>Reasons and error messages. They may name any resource, so a node shows them only to administrators.</summary>
    public IReadOnlyList<string> Details { get; init; } = [];

    /// <summary>Whether the reporting node knows that no restart makes this problem worse, although its kind may block restarts.</summary>
    public bool AllowsRestarts { get; init; }

    public string Severity => IsCritical ? "critical" : "warning";

    /// <summary>See <see cref="ProblemKind.BlocksRestarts"/>. A code of another release blocks, because its risk is unknown.</summary>
    public bool BlocksRestarts => !AllowsRestarts && (IsCritical || ProblemKind.All.FirstOrDefault(Is) is not { BlocksRestarts: false });

    /// <summary>The affected topics, the internal ones last.</summary>
    public IEnumerable<string> Topics => Partitions.Select(static partition => partition.Topic)
        .Distinct()
        .OrderBy(static topic => topic.StartsWith('_'))
        .ThenBy(static topic => topic, StringComparer.Ordinal);

    /// <summary>The affected nodes and partitions in one short line. Empty if the problem concerns the whole cluster.</summary>
    public string Affected
    {
        get
        {
            string? nodes = Nodes.Count == 0 ? null : StatusWords.Named("node", Nodes);
            string? partitions = Partitions switch
            {
                [] => null,
                [{ Index: < 0 }, ..] => StatusWords.Listed(Topics),
                { Count: <= StatusWords.MaxNames } => StatusWords.Listed(Partitions.Select(static id => $"{id}")),
                _ => $"{Wording.Count(Partitions.Count, "partition")} of {StatusWords.Listed(Topics)}",
            };
            return string.Join("; ", new[] { nodes, partitions }.OfType<string>());
        }
    }

    /// <summary>Tells problems of one kind apart. Each broker has its own figures for a sick one.</summary>
    private string Identity => Is(ProblemKind.BrokerSick) ? string.Join(',', Nodes) : Text;

    /// <summary>Makes one entry of a problem that was reported several times, and sorts the worst first.</summary>
    public static List<Problem> Merge(IEnumerable<Problem> problems) =>
    [
        .. from problem in problems
           group problem by (problem.Code, problem.Identity) into alike
           let first = alike.First()
           orderby !first.IsCritical, ProblemKind.RankOf(first.Code)
           select first with
           {
               AllowsRestarts = alike.All(static one => one.AllowsRestarts),
               SinceMs = alike.Min(static one => one.SinceMs),
               Nodes = [.. alike.SelectMany(static one => one.Nodes).Distinct().Order()],
               Partitions = [.. alike.SelectMany(static one => one.Partitions).Distinct()],
               Details = [.. alike.SelectMany(static one => one.Details).Distinct().Take(MaxDetails)],
           },
    ];

    public static Problem Of(StatusReply.ReportedProblem sent) => new(sent.Code, sent.IsCritical, sent.Text, sent.Fix)
    {
        SinceMs = StatusField.TimeOf(sent.SinceMs),
        AllowsRestarts = sent.AllowsRestarts,
        Nodes = sent.NodeIds,
        Details = sent.Details,
        Partitions = [.. from topic in sent.Topics from index in topic.Indexes select new PartitionName(topic.Name, index)],
    };

    public bool Is(ProblemKind kind) => Code == kind.Code;

    public StatusReply.ReportedProblem ToMessage() => new()
    {
        Code = Code,
        IsCritical = IsCritical,
        Text = Text,
        Fix = Fix,
        SinceMs = SinceMs ?? -1,
        AllowsRestarts = AllowsRestarts,
        NodeIds = [.. Nodes],
        Details = [.. Details],
        Topics =
        [
            .. from partition in Partitions
               group partition.Index by partition.Topic into topic
               select new StatusReply.AffectedTopic { Name = topic.Key, Indexes = [.. topic] },
        ],
    };
}

/// <summary>A partition or, with the index -1, a whole topic.</summary>
internal readonly record struct PartitionName(string Topic, int Index = -1)
{
    public override string ToString() => Index < 0 ? Topic : $"{Topic}-{Index}";
}
