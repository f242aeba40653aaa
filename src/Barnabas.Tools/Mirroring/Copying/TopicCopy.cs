using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>
/// Creates and configures the destination's topics, and keeps a <see cref="PartitionCopy"/> for each partition of a copy.
/// Owned by the mirror's loop.
/// </summary>
internal sealed class TopicCopy(MirrorSession session, IMirrorSource source, IReadOnlyDictionary<string, string>? overrides)
{
    private Dictionary<string, KafkaException> _errors = [];
    private volatile PartitionCopy[] _copies = [];
    private string _sourceId = "";

    public IReadOnlyList<TopicPlan> Plans { get; private set; } = [];

    /// <summary>The lanes read this too.</summary>
    public IReadOnlyList<PartitionCopy> Copies => _copies;

    public IReadOnlyList<string> DeletionErrors { get; set; } = [];

    public IEnumerable<string> Troubles => Plans.Where(static plan => plan.Action == TopicAction.Refuse).Select(static plan => plan.Reason!)
        .Concat(_errors.Values.Select(static error => error.Message)).Concat(DeletionErrors);

    /// <summary>Whether topics or partitions are still to be created.</summary>
    public bool IsIncomplete => Plans.Any(static plan =>
        plan.Action is TopicAction.Create or TopicAction.Adopt || (plan.Action == TopicAction.Copy && LacksPartitions(plan)));

    /// <summary>Whether every selected partition of the source has a copy, or a known reason for having none.</summary>
    public bool Covers(ClusterFacts now)
    {
        var plans = Plans.ToDictionary(static plan => plan.Name);
        return !IsIncomplete && now.Id == _sourceId && now.Topics.Values.Where(topic => session.IsSelected(topic.Name)).All(topic =>
            plans.GetValueOrDefault(topic.Name) is { } plan
            && (plan.Action != TopicAction.Copy || (plan.Source!.Id == topic.Id && plan.Source.Leaders.Count >= topic.Leaders.Count)));
    }

    /// <summary>Reads both clusters, and carries out the plans.</summary>
    public async Task<Survey> UpdateAsync()
    {
        Survey survey = await Survey.TakeAsync(session, source, overrides).ConfigureAwait(false);
        TopicPlan[] work = overrides is null ? [] : [.. survey.Plans.Where(NeedsChange)];
        var errors = new KafkaException?[work.Length];
        await MirrorSession.ForEachAsync([.. work.Index()], async one => errors[one.Index] = await TryChangeAsync(one.Item).ConfigureAwait(false))
            .ConfigureAwait(false);
        _errors = work.Zip(errors).Where(static pair => pair.Second is not null).ToDictionary(static pair => pair.First.Name, static pair => pair.Second!);
        return work.Length > _errors.Count ? await ReadAsync().ConfigureAwait(false) : Take(survey);
    }

    /// <summary>Reads both clusters, and replaces the partitions of the topics whose ids or action have changed.</summary>
    public async Task<Survey> ReadAsync() => Take(await Survey.TakeAsync(session, source, overrides).ConfigureAwait(false));

    private static bool LacksPartitions(TopicPlan plan) => plan.Copy!.Leaders.Count < plan.Source!.Leaders.Count;

    private static bool NeedsChange(TopicPlan plan) =>
        plan.Action is TopicAction.Create or TopicAction.Adopt or TopicAction.Copy && (plan.Changes.Count > 0 || LacksPartitions(plan));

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

    private async Task<KafkaException?> TryChangeAsync(TopicPlan plan)
    {
        IMirrorDestination destination = session.Destination;
        try
        {
            if (plan.Action == TopicAction.Create)
            {
                await destination.CreateTopicAsync(plan.Name, plan.Source!.Leaders.Count, plan.Changes, onlyValidates: false).ConfigureAwait(false);
                return null;
            }

            if (plan.Changes.Count > 0)
            {
                await destination.ConfigureTopicAsync(plan.Name, plan.Changes).ConfigureAwait(false);
            }

            if (LacksPartitions(plan))
            {
                await destination.AddPartitionsAsync(plan.Name, plan.Source!.Leaders.Count).ConfigureAwait(false);
            }

            return null;
        }
        catch (KafkaException e)
        {
            // Another run may have been faster. The next survey shows what exists.
            return e.Code == (plan.Action == TopicAction.Create ? ErrorCode.TopicAlreadyExists : ErrorCode.InvalidPartitions) ? null : e;
        }
    }
}
