using System.Collections.Concurrent;
using System.Collections.Immutable;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>
/// Creates and configures the destination's topics, and keeps a <see cref="PartitionCopy"/> for each partition of a copy.
/// Owned by the mirror's loop.
/// </summary>
internal sealed class TopicCopy(MirrorSession session, IMirrorSource source, SettingFlags? flags)
{
    private readonly ConcurrentDictionary<string, KafkaException> _errors = [];
    private readonly ConcurrentDictionary<(string Topic, string Key, string Value), string> _refusedSettings = [];
    private volatile PartitionCopy[] _copies = [];
    private string _sourceId = "";

    public IReadOnlyList<TopicPlan> Plans { get; private set; } = [];

    /// <summary>The lanes read this too.</summary>
    public IReadOnlyList<PartitionCopy> Copies => _copies;

    public IReadOnlyList<string> DeletionErrors { get; set; } = [];

    public IEnumerable<string> Troubles => _errors.Values.Select(static error => error.Message).Order(StringComparer.Ordinal).Concat(DeletionErrors);

    /// <summary>Sentences about the source's settings that were left out.</summary>
    public IEnumerable<string> Warnings => _refusedSettings.Values.Order(StringComparer.Ordinal);

    /// <summary>Whether topics or partitions are still to be created.</summary>
    public bool IsIncomplete => Plans.Any(IsMissing);

    /// <summary>Whether every selected partition of the source has a copy, or a known reason for having none.</summary>
    public bool Covers(ClusterFacts now)
    {
        var plans = Plans.ToDictionary(static plan => plan.Name);
        return !IsIncomplete && now.Id == _sourceId && now.Topics.Values.Where(topic => session.IsSelected(topic.Name)).All(topic =>
            plans.GetValueOrDefault(topic.Name) is { } plan
            && (plan.Action != TopicAction.Copy || (plan.Source!.Id == topic.Id && plan.Source.Leaders.Count >= topic.Leaders.Count)));
    }

    /// <summary>Reads both clusters, and creates or adopts topics and partitions.</summary>
    public async Task<Survey> UpdateAsync()
    {
        Survey survey = await Survey.TakeAsync(session, source, flags).ConfigureAwait(false);
        TopicPlan[] work = flags is null ? [] : [.. survey.Plans.Where(IsMissing)];
        _errors.Clear();
        await MirrorSession.ForEachAsync(work, CreateAsync).ConfigureAwait(false);
        return work.Length > _errors.Count ? await ReadAsync().ConfigureAwait(false) : Take(survey);
    }

    /// <summary>Reads both clusters, and replaces the partitions of the topics whose ids or action have changed.</summary>
    public async Task<Survey> ReadAsync() => Take(await Survey.TakeAsync(session, source, flags).ConfigureAwait(false));

    /// <summary>
    /// Copies the settings of the topics whose partitions have all passed their checks. A source that has lost records must not
    /// shorten the retention of their only copy, or undo a longer one that the operator has set.
    /// </summary>
    public async Task ConfigureAsync()
    {
        HashSet<string> doubted = [.. _copies.Where(static copy => !copy.IsTrusted).Select(static copy => copy.Partition.Topic)];
        TopicPlan[] work = [.. Plans.Where(plan => plan is { Action: TopicAction.Copy, Changes.Count: > 0 } && !doubted.Contains(plan.Name))];
        var copies = _copies.ToLookup(static copy => copy.Partition.Topic);
        await MirrorSession.ForEachAsync(work, async plan =>
        {
            try
            {
                var progress = copies[plan.Name].First().Report();
                await SetAsync(plan.Name, plan.Changes.Where(pair => flags!.Overrides.ContainsKey(pair.Key) || !progress.Overrides(pair.Key)))
                    .ConfigureAwait(false);
            }
            catch (KafkaException e)
            {
                _errors[plan.Name] = e;
            }
        }).ConfigureAwait(false);

        // The comparison must judge by the new settings.
        if (work.Length > 0)
        {
            await ReadAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Creates a topic that is at least as durable as its source and as the destination's defaults. Returns its replication factor.</summary>
    public async Task<int> CreateTopicAsync(TopicPlan plan, bool onlyValidates)
    {
        var required = plan.Changes.Where(pair => !CopiedSettings.IsOptional(pair.Key, flags!)).ToImmutableDictionary();
        var topic = new NewTopic(plan.Name, plan.Source!.Leaders.Count) { Configs = required };
        CreatedTopic defaults = await session.Destination.CreateTopicAsync(topic, onlyValidates: true).ConfigureAwait(false);
        var settings = (defaults.Configs ?? []).ToDictionary(static entry => entry.Name, static entry => entry.Value ?? "");
        int replicas = Math.Max(defaults.ReplicationFactor ?? 1, Math.Min(plan.Source.ReplicationFactor, plan.Brokers));
        if (!required.ContainsKey(CopiedSettings.MinInSync) && plan.HigherMinInSync(replicas, plan.Source with { Settings = settings }) is { } minimum)
        {
            required = required.Add(CopiedSettings.MinInSync, $"{minimum}");
        }

        topic = topic with { ReplicationFactor = (short)replicas, Configs = required };
        try
        {
            var all = required.SetItems(plan.Changes.Where(pair => settings.GetValueOrDefault(pair.Key) != pair.Value));
            await session.Destination.CreateTopicAsync(topic with { Configs = all }, onlyValidates).ConfigureAwait(false);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.InvalidConfig)
        {
            // ConfigureAsync finds out which optional setting is refused, and copies the others.
            await session.Destination.CreateTopicAsync(topic, onlyValidates).ConfigureAwait(false);
        }

        return replicas;
    }

    private static bool LacksPartitions(TopicPlan plan) => plan.Copy!.Leaders.Count < plan.Source!.Leaders.Count;

    private static bool IsMissing(TopicPlan plan) =>
        plan.Action is TopicAction.Create or TopicAction.Adopt || (plan.Action == TopicAction.Copy && LacksPartitions(plan));

    private Survey Take(Survey survey)
    {
        _sourceId = survey.Source.Id;
        Plans = [.. survey.Plans.Select(RefusedIfFailed)];
        var earlier = _copies.ToDictionary(static copy => copy.Partition);
        List<PartitionCopy> copies = [];
        foreach (TopicPlan plan in Plans.Where(static plan => plan.Action is TopicAction.Copy or TopicAction.Hold))
        {
            foreach (var partition in plan.Copy!.Partitions)
            {
                if (earlier.GetValueOrDefault(partition) is { } kept && plan.Continues(kept.Plan))
                {
                    kept.Plan = plan;
                    earlier.Remove(partition);
                    copies.Add(kept);
                }
                else
                {
                    copies.Add(new PartitionCopy(partition, plan, session.Timing));
                }
            }
        }

        _copies = [.. copies];
        foreach (PartitionCopy replaced in earlier.Values)
        {
            replaced.Fail(trouble: null);
        }

        return survey;
    }

    /// <summary>A topic that cannot be created must not keep the groups of all others waiting.</summary>
    private TopicPlan RefusedIfFailed(TopicPlan plan) =>
        plan.Action is TopicAction.Create or TopicAction.Adopt && _errors.GetValueOrDefault(plan.Name) is { IsRetriable: false } error
            ? plan.Refused(error.Message)
            : plan;

    private async Task CreateAsync(TopicPlan plan)
    {
        IMirrorDestination destination = session.Destination;
        try
        {
            if (plan.Action == TopicAction.Create)
            {
                await CreateTopicAsync(plan, onlyValidates: false).ConfigureAwait(false);
                return;
            }

            if (plan.Action == TopicAction.Adopt)
            {
                await SetAsync(plan.Name, plan.Changes).ConfigureAwait(false);
            }

            if (LacksPartitions(plan))
            {
                await destination.AddPartitionsAsync(plan.Name, plan.Source!.Leaders.Count).ConfigureAwait(false);
            }
        }
        catch (KafkaException e)
        {
            // Another run may have been faster. The next survey shows what exists.
            if (e.Code != (plan.Action == TopicAction.Create ? ErrorCode.TopicAlreadyExists : ErrorCode.InvalidPartitions))
            {
                _errors[plan.Name] = e;
            }
        }
    }

    /// <summary>Leaves out the optional settings whose values the destination refuses.</summary>
    private async Task SetAsync(string topic, IEnumerable<KeyValuePair<string, string>> wanted)
    {
        var settings = wanted.Where(pair => !_refusedSettings.ContainsKey((topic, pair.Key, pair.Value))).ToDictionary();
        var optional = settings.Where(pair => CopiedSettings.IsOptional(pair.Key, flags!)).ToList();
        try
        {
            await (settings.Count == 0 ? Task.CompletedTask : session.Destination.ConfigureTopicAsync(topic, settings)).ConfigureAwait(false);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.InvalidConfig && optional is [var one, ..])
        {
            if (settings.Count == 1)
            {
                _refusedSettings[(topic, one.Key, one.Value)] = $"{topic} is mirrored without {one.Key}={one.Value}. {e.Message}";
                return;
            }

            await SetAsync(topic, settings.Except([one])).ConfigureAwait(false);
            await SetAsync(topic, [one]).ConfigureAwait(false);
        }
    }
}
