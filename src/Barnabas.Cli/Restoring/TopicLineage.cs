using Barnabas.Cli.Restoring.Backups;

namespace Barnabas.Cli.Restoring;

/// <summary>The topics that have had one name, and which of them a restore has filled from which. Pure.</summary>
internal sealed class TopicLineage
{
    /// <summary>Each deleted topic is compared with the later ones, and tests may use a name hundreds of times.</summary>
    public const int MaxDeleted = 10;

    private readonly ILookup<Guid, TopicState> _states;
    private readonly Dictionary<Guid, Guid> _successors = [];
    private readonly List<TopicState> _topics;

    /// <param name="saved">Those of all saved topics with the name, the oldest first.</param>
    /// <param name="present">The cluster's topic, if it has one.</param>
    public TopicLineage(IReadOnlyList<TopicState> saved, TopicState? present)
    {
        // A topic that a restore never finished has no records of its own.
        TopicState[] states = [.. saved.Append(present).OfType<TopicState>().Where(static state => !state.IsIncomplete)];
        TopicState[] deleted = [.. TopicHistory.LastOfEach(states).Where(last => last != present)];
        _states = states.ToLookup(static state => state.Topic.Id);
        _topics = [.. deleted.TakeLast(MaxDeleted).Append(present).OfType<TopicState>()];
        Present = present;
        Omitted = Math.Max(0, deleted.Length - MaxDeleted);
        Restores = [.. deleted.TakeLast(MaxDeleted).GroupBy(SourceOf).Select(static parts => parts.Last())];
    }

    public TopicState? Present { get; }

    /// <summary>The last state of each topic, the oldest first.</summary>
    public IReadOnlyList<TopicState> Topics => _topics;

    /// <summary>How many deleted topics are older than those of <see cref="Topics"/>.</summary>
    public int Omitted { get; }

    /// <summary>The deleted topics that would come back separately. Of those that one restore has joined, only the last is here.</summary>
    public IReadOnlyList<TopicState> Restores { get; }

    /// <summary>The topic that a restore has deleted last, if no topic has its records yet.</summary>
    public TopicState? Unfinished => _topics.FindLast(last => last != Present) is { Mark: not null } held
        && !_successors.ContainsKey(held.Topic.Id) ? held : null;

    /// <summary>The restore that would bring back a deleted topic.</summary>
    public static RestoreMark MarkOf(TopicState last, string cluster) =>
        last.Mark?.ForFilling ?? new RestoreMark(cluster, last.Topic.Id) { Since = last.Kept.Round };

    /// <summary>
    /// The records by which the result of a deleted topic's restore is recognized. If the topic was empty in the end, they come
    /// from an earlier point, because otherwise any longer topic would count as that result.
    /// </summary>
    public RestoreMark EvidenceOf(TopicState last, string cluster)
    {
        TopicState withRecords = _states[last.Topic.Id]
            .LastOrDefault(static state => state.Copies.Values.Any(static copy => copy.Start < copy.End), last);
        RestoreMark mark = MarkOf(last, cluster);
        return last.Mark is null ? mark with { Since = withRecords.Kept.Round } : mark;
    }

    /// <summary>Notes that a later topic is the result of restoring one of the <see cref="Restores"/>.</summary>
    public void Link(TopicState restored, TopicState result)
    {
        foreach (TopicState part in PartsOf(SourceOf(restored)))
        {
            _successors[part.Topic.Id] = result.Topic.Id;
        }
    }

    public TopicState[] StatesOf(Guid id) => [.. _states[id]];

    /// <summary>A deleted topic, and those that a restore has deleted to append their records to it.</summary>
    public IEnumerable<TopicState> PartsOf(Guid source) => _topics.Where(last => last != Present && SourceOf(last) == source);

    public bool IsFollower(Guid id) => _states[id].Last() is var last && SourceOf(last) != id;

    /// <summary>
    /// The first state of the topic into which a topic was restored, if it was. Flawed points are passed over, because the backup
    /// may take several rounds to save the restored records.
    /// </summary>
    public TopicState? SuccessorOf(Guid id) => _successors.TryGetValue(id, out Guid later)
        ? _states[later].FirstOrDefault(static state => state.Kept.IsUsable, _states[later].Last())
        : null;

    public bool IsResultOfRestore(Guid id) => _successors.ContainsValue(id);

    /// <summary>The position among the <see cref="Topics"/> of the oldest topic whose records a topic has.</summary>
    public int OriginOf(Guid id) => _successors.Where(link => link.Value == id).Select(link => OriginOf(link.Key))
        .Append(_topics.FindIndex(last => last.Topic.Id == id))
        .Min();

    private static Guid SourceOf(TopicState last) => last.Mark?.Source ?? last.Topic.Id;
}
