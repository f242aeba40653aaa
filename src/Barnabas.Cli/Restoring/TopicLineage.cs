using Barnabas.Cli.Restoring.Backups;
using Barnabas.Protocol.Copying;

namespace Barnabas.Cli.Restoring;

/// <summary>The topics that have had one name, and which of them a restore has filled from which. Pure.</summary>
internal sealed class TopicLineage
{
    /// <summary>The lost records of each deleted topic are read, and tests may use a name hundreds of times.</summary>
    public const int MaxDeleted = 10;

    private readonly ILookup<Guid, TopicState> _states;
    private readonly Dictionary<Guid, RestoreMark> _origins;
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
        _origins = saved.Where(static state => state.Origin is not null).DistinctBy(static state => state.Topic.Id)
            .ToDictionary(static state => state.Topic.Id, static state => state.Origin!);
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
        && SuccessorOf(held.Topic.Id) is null && !MayBeRestored(held.Topic.Id) ? held : null;

    /// <summary>The restore that would bring back a deleted topic.</summary>
    public static RestoreMark MarkOf(TopicState last, string cluster) =>
        last.Mark?.ForFilling ?? new RestoreMark(cluster, last.Topic.Id) { Since = last.Kept.Round };

    public TopicState[] StatesOf(Guid id) => [.. _states[id]];

    /// <summary>A deleted topic, and those that a restore has deleted to append their records to it.</summary>
    public IEnumerable<TopicState> PartsOf(Guid source) => _topics.Where(last => last != Present && SourceOf(last) == source);

    public bool IsFollower(Guid id) => _states[id].Last() is var last && SourceOf(last) != id;

    /// <summary>The last state of the latest topic into which a topic was restored, and the restore that did it.</summary>
    public (TopicState Last, RestoreMark Origin)? SuccessorOf(Guid id) =>
        After(id).LastOrDefault(later => _origins.GetValueOrDefault(later.Topic.Id)?.Source == SourceOf(_states[id].Last())) is { } found
            ? (found, _origins[found.Topic.Id])
            : null;

    /// <summary>
    /// Whether a later topic may have a topic's records, although no origin says so. A mirror, or a restore by an earlier release,
    /// may have filled that topic. So may the restore of a copy with another name.
    /// </summary>
    public bool MayBeRestored(Guid id) => SuccessorOf(id) is null && After(id).Any(later =>
        _origins.TryGetValue(later.Topic.Id, out RestoreMark? origin)
            ? !_states.Contains(origin.Source)
            : _states[id].Last().LacksOrigins
                || _states[later.Topic.Id].Any(static state => state.LacksOrigins || WasMirrored(state)));

    public bool IsResultOfRestore(Guid id) => _origins.TryGetValue(id, out RestoreMark? origin) && _states.Contains(origin.Source);

    /// <summary>The position among the <see cref="Topics"/> of the oldest topic whose records a topic has.</summary>
    public int PositionOf(Guid id)
    {
        int own = IndexOf(id);
        return _origins.TryGetValue(id, out RestoreMark? origin) && IndexOf(origin.Source) is >= 0 and var index && index < own
            ? PositionOf(origin.Source)
            : own;
    }

    /// <summary>The state in which a restore has found its source. If that point was thinned out, it is an earlier one, or null.</summary>
    public TopicState? RestoredStateOf(RestoreMark origin) =>
        _states[origin.Source].LastOrDefault(state => origin.Point is null || state.Kept.Round <= origin.Point);

    private static Guid SourceOf(TopicState last) => last.Mark?.Source ?? last.Topic.Id;

    private static bool WasMirrored(TopicState state) => state.Mark is null && state.Topic.Settings.ContainsKey(MirrorSetting.Key);

    private int IndexOf(Guid id) => _topics.FindIndex(last => last.Topic.Id == id);

    private IEnumerable<TopicState> After(Guid id) => _topics.SkipWhile(last => last.Topic.Id != id).Skip(1);
}
