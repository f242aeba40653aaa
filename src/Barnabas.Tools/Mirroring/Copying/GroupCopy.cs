using Barnabas.Client;
using Barnabas.Client.Errors;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>Writes the source's positions to the destination, and remembers them for the next round. Owned by the mirror's loop.</summary>
internal sealed class GroupCopy(IMirrorDestination destination)
{
    private readonly Dictionary<string, GroupFacts> _previous = [];

    /// <summary>A consumer group is a classic one here until a member joins, so its settings are not read back.</summary>
    private readonly Dictionary<(string Group, string Key), string> _copiedSettings = [];

    /// <summary>Sentences about the groups that the last round could not read or write.</summary>
    public IReadOnlyList<string> Errors { get; private set; } = [];

    /// <summary>Sentences about the settings of consumer groups that the last round could not copy.</summary>
    public IReadOnlyList<string> Warnings { get; private set; } = [];

    /// <summary>Decides what to write for one group. Pure.</summary>
    /// <param name="source">The group in the source.</param>
    /// <param name="previous">The same in the round before, if there was one.</param>
    /// <param name="here">The group in the destination, if it exists.</param>
    /// <param name="ends">The ends of the copies that may get offsets.</param>
    public static GroupFacts ChangesOf(GroupFacts source, GroupFacts? previous, GroupFacts? here, IReadOnlyDictionary<TopicPartition, long> ends)
    {
        Dictionary<TopicPartition, GroupOffset> offsets = [];
        foreach (var (partition, offset) in source.Offsets.Where(pair => ends.ContainsKey(pair.Key)))
        {
            GroupOffset wanted = offset with { Offset = Math.Min(offset.Offset, ends[partition]) };
            GroupOffset? present = here is not null && here.Offsets.TryGetValue(partition, out var found) ? found with { Lag = null } : null;
            bool hasChanged = previous is not null && previous.Offsets.GetValueOrDefault(partition, offset) != offset;

            // A group that has moved over early is ahead here, and is only rewound if it also moves in the source.
            if (present != wanted && (present is null || wanted.Offset >= present.Value.Offset || hasChanged))
            {
                offsets[partition] = wanted;
            }
        }

        var settings = source.Settings.Where(pair => source.IsShare && here?.Settings.GetValueOrDefault(pair.Key) != pair.Value);
        return source with { Offsets = offsets, Settings = settings.ToDictionary() };
    }

    public async Task WriteAsync(GroupSnapshot snapshot, IReadOnlyDictionary<TopicPartition, long> ends)
    {
        HashSet<string> ids = [.. snapshot.Groups.Select(static group => group.Id)];
        var present = ids.Count == 0 ? [] : (await destination.GroupsAsync(ids.Contains).ConfigureAwait(false)).ToDictionary(static group => group.Id);
        string?[] errors = new string?[snapshot.Groups.Count];
        List<(int Index, GroupFacts Changes)> writes = [];
        foreach (var (index, group) in snapshot.Groups.Index())
        {
            GroupFacts? here = present.GetValueOrDefault(group.Id);
            errors[index] = group.Error ?? here?.Error;
            if (here is null or { HasMembers: false, Error: null })
            {
                writes.Add((index, ChangesOf(group, _previous.GetValueOrDefault(group.Id), here, ends)));
            }
        }

        await MirrorSession.ForEachAsync(writes.FindAll(static write => write.Changes.Offsets.Count + write.Changes.Settings.Count > 0), async write =>
        {
            try
            {
                await destination.ChangeGroupAsync(write.Changes).ConfigureAwait(false);
            }
            catch (KafkaException e)
            {
                errors[write.Index] = e.Message;
            }
        }).ConfigureAwait(false);

        // A change that could not be written must still count as a change in the next round.
        _previous.Keys.Where(id => !ids.Contains(id)).ToList().ForEach(id => _previous.Remove(id));
        foreach (var (_, group) in snapshot.Groups.Index().Where(one => errors[one.Index] is null))
        {
            _previous[group.Id] = group;
        }

        Errors = [.. errors.OfType<string>()];
        Warnings = await CopySettingsAsync(snapshot.Groups.Where(static group => !group.IsShare)).ConfigureAwait(false);
    }

    private async Task<List<string>> CopySettingsAsync(IEnumerable<GroupFacts> groups)
    {
        List<string> warnings = [];
        foreach (GroupFacts group in groups)
        {
            warnings.AddRange(group.Warning is null ? [] : [group.Warning]);
            try
            {
                if (group.Settings.Any(pair => _copiedSettings.GetValueOrDefault((group.Id, pair.Key)) != pair.Value))
                {
                    await destination.ChangeGroupAsync(group with { Offsets = new Dictionary<TopicPartition, GroupOffset>() }).ConfigureAwait(false);
                    group.Settings.ToList().ForEach(pair => _copiedSettings[(group.Id, pair.Key)] = pair.Value);
                }
            }
            catch (KafkaException e)
            {
                warnings.Add(e.Message);
            }
        }

        return warnings;
    }
}
