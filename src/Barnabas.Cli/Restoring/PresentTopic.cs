using Barnabas.Broker.Backups;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Operations.Settings;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// The cluster's topic of one name. It is described like a restore point, so that it continues the history. Immutable.
/// </summary>
internal sealed class PresentTopic(Invocation run, AdminClient admin, string name)
{
    public string Name => name;

    /// <summary>Null if there is no such topic.</summary>
    public async Task<Guid?> IdAsync() => (await DescribeAsync().ConfigureAwait(false))?.Id;

    public async Task<RestoreMark?> MarkAsync() =>
        RestoreMark.Parse((await SettingsAsync().ConfigureAwait(false))?.Find(MirrorSetting.Key)?.Value);

    /// <summary>Returns null if there is no such topic. Partitions without a leader are left out.</summary>
    public async Task<TopicState?> ReadAsync()
    {
        if (await ReadOffsetsAsync().ConfigureAwait(false) is not { } state
            || await SettingsAsync().ConfigureAwait(false) is not { } settings)
        {
            return null;
        }

        var known = settings.Entries.Values.Where(static entry => entry.Value is not null).ToList();
        SavedTopic effective = state.Topic with { Settings = known.ToDictionary(static entry => entry.Name, static entry => entry.Value!) };
        var own = known.Where(static entry => entry.Source == ConfigSource.DynamicTopic || entry is { Name: MirrorSetting.Key, Value: not "" })
            .ToDictionary(static entry => entry.Name, static entry => RetentionReminder.IsLifted(entry) ? LiftedLimit.Value : entry.Value!);
        SavedTopic topic = state.Topic with { Settings = own };

        // Inherited limits take the form in which a point saves them, so that the two can be compared.
        TopicLimits limits = TopicLimits.Of(effective, defaults: null);
        var inherited = new SavedRetention(limits.Ms, limits.Bytes, limits.Policy.Contains("delete", StringComparison.Ordinal));
        return state with { Topic = topic, Limits = TopicLimits.Of(topic, inherited) };
    }

    /// <summary>Like <see cref="ReadAsync"/> without the settings, so it needs only Describe.</summary>
    public async Task<TopicState?> ReadOffsetsAsync()
    {
        if (await DescribeAsync().ConfigureAwait(false) is not { } topic)
        {
            return null;
        }

        int[] led = [.. topic.Partitions.Where(static one => one.Leader is not null).Select(static one => one.Partition)];
        long[] starts = await OffsetsAsync(OffsetSpec.Earliest, led, options: null).ConfigureAwait(false);
        long[] ends = await OffsetsAsync(OffsetSpec.Latest, led, options: null).ConfigureAwait(false);
        SavedPartition[] partitions =
            [.. topic.Partitions.Select(static one => new SavedPartition([.. one.Replicas.Select(static node => node.Id)], 0))];
        var saved = new SavedTopic(name, topic.Id, new Dictionary<string, string>(), partitions);
        var now = new KeptPoint("", KeptFor.History, long.MaxValue, run.Context.NowMs, run.Context.NowMs, []);
        var copies = led.Index().ToDictionary(
            static one => one.Item, one => new LogCopy(0, starts[one.Index], starts[one.Index], ends[one.Index]));
        return new TopicState(now, saved, TopicLimits.Of(saved, defaults: null), copies);
    }

    public async Task<long[]> OffsetsAsync(OffsetSpec which, IEnumerable<int> indexes, ListOffsetsOptions? options)
    {
        TopicPartition[] partitions = [.. indexes.Select(index => new TopicPartition(name, index))];
        var offsets = await admin.ListOffsetsAsync(partitions.ToDictionary(static id => id, _ => which), options, run.Cancellation)
            .ConfigureAwait(false);
        return [.. partitions.Select(id => offsets[id].EnsureSuccess().Offset)];
    }

    /// <summary>A controller that checks conditions changes only a topic that meets <paramref name="condition"/>.</summary>
    public async Task AlterAsync(IReadOnlyCollection<ConfigAlteration> changes, CancellationToken cancellation, TopicCondition? condition = null)
    {
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> all = new() { [ConfigResource.Topic(name)] = changes };
        var options = new AlterationOptions { Condition = condition };
        (await admin.IncrementalAlterConfigsAsync(all, options, cancellation).ConfigureAwait(false)).EnsureSuccess();
    }

    /// <summary>Not cancelled, because the cleanup after Ctrl-C needs it too.</summary>
    private async Task<TopicDescription?> DescribeAsync()
    {
        var topic = (await admin.DescribeTopicsAsync([name], null, CancellationToken.None).ConfigureAwait(false))[name];
        return topic.Error?.Code == ErrorCode.UnknownTopicOrPartition ? null : topic.EnsureSuccess();
    }

    private async Task<ConfigDescription?> SettingsAsync()
    {
        var resource = ConfigResource.Topic(name);
        var settings = (await admin.DescribeConfigsAsync([resource], RetentionReminder.Options, CancellationToken.None)
            .ConfigureAwait(false))[resource];
        return settings.Error?.Code == ErrorCode.UnknownTopicOrPartition ? null : settings.EnsureSuccess();
    }
}
