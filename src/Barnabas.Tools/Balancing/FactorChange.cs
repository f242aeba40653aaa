using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics;

namespace Barnabas.Tools.Balancing;

/// <summary><c>topics --alter --replication-factor</c>, which Apache Kafka's tool refuses. Stateless.</summary>
internal static class FactorChange
{
    public static async Task RunAsync(TopicsTool tool, Invocation run)
    {
        int factor = run.Require(tool.ReplicationFactor);
        int? minIsr = run.Get(tool.MinIsr);
        if (factor < 1 || minIsr < 1 || minIsr > factor)
        {
            throw new UsageException($"{tool.ReplicationFactor.Name} must be at least 1, and {tool.MinIsr.Name} between 1 and that.");
        }

        long? throttle = Units.Rate(run, tool.Throttle);
        var wanted = TopicSelection.Expression(tool.Topic.Name, TopicSelection.WithLiteralNames(run.Require(tool.Topic)));
        await using var work = await BalanceRun.OpenAsync(run, tool.Connection).ConfigureAwait(false);
        ClusterSnapshot cluster = await work.MeasureAsync().ConfigureAwait(false);
        var topics = cluster.Partitions.Values.Select(static partition => partition.Topic).DistinctBy(static topic => topic.Name)
            .Where(topic => wanted.IsMatch(topic.Name) && !(topic.IsInternal && run.Has(tool.ExcludeInternal))).ToList();
        if (topics.Count == 0 && run.Has(tool.IfExists))
        {
            return;
        }

        if (topics.Count == 0)
        {
            throw new ToolException($"No topic matches '{run.Get(tool.Topic)}'.");
        }

        var factors = topics.ToDictionary(static topic => topic.Name, _ => factor);
        Goals goals = Goals.Of(cluster, throttle) with { UpTo = Goal.Factor, Factors = factors };
        var lowered = cluster.Partitions.Values.Select(p => minIsr < p.Topic.MinIsr ? p with { Topic = p.Topic with { MinIsr = minIsr.Value } } : p);
        BalancePlan plan = PlanReport.Show(run, cluster with { Partitions = lowered.ToDictionary(static p => p.Name) }, goals);
        await work.RequireRightsAsync(plan).ConfigureAwait(false);

        // The controller learns of the choice from the moves, which a topic with that factor does not have.
        var unmoved = factors.Keys.Except(plan.Moves.Select(static move => move.Partition.Topic.Name)).ToHashSet();
        if (factor < DefaultReplicas.MaxFactor && unmoved.Count > 0)
        {
            await work.PinAsync(unmoved).ConfigureAwait(false);
        }

        // In this order the minimum is never above the number of replicas.
        await SetMinimumAsync(topics.FindAll(topic => MinimumOf(topic) < InheritedBy(topic))).ConfigureAwait(false);
        Round last = await work.ExecuteAsync(cluster, goals).ConfigureAwait(false);
        run.Results.Tell($"The replication factor of {Wording.Count(topics.Count, "topic")} is {factor}.");
        if (last.Cluster.Partitions.Values.FirstOrDefault(WouldRefuseWrites) is { } weak)
        {
            throw new ToolException(
                $"min.insync.replicas was not raised, because {weak.Name} has too few replicas in sync. Run this again when they are back.");
        }

        await SetMinimumAsync(topics.FindAll(IsRaised)).ConfigureAwait(false);

        // What the topic has after the change, unless this command sets the key.
        int InheritedBy(TopicSnapshot topic) => topic.IsMinIsrDefault ? DefaultReplicas.MinInSyncOf(factor) : topic.MinIsr;

        // An internal topic keeps the minimum that it was created with, which on a single node is 1.
        int MinimumOf(TopicSnapshot topic) =>
            minIsr ?? Math.Max(
                InheritedBy(topic),
                topic.IsInternal || topic.Name is "_schemas" or "__remote_log_metadata" ? DefaultReplicas.MinInSyncOf(factor) : 1);

        // A value that was asked for is stored even if the default will be the same, because Apache Kafka's default is not.
        bool IsRaised(TopicSnapshot topic) => MinimumOf(topic) > InheritedBy(topic) || minIsr > topic.MinIsr;

        bool WouldRefuseWrites(PartitionSnapshot p) =>
            factors.ContainsKey(p.Topic.Name) && IsRaised(p.Topic) && MinimumOf(p.Topic) > p.Isr.Length;

        async Task SetMinimumAsync(List<TopicSnapshot> changing)
        {
            foreach (TopicSnapshot topic in changing)
            {
                var resource = new ConfigResource(ConfigResourceType.Topic, topic.Name);
                var change = new SettingChanges().Add(resource, "min.insync.replicas", SettingChanges.Operation.Set, $"{MinimumOf(topic)}");
                await work.ChangeAsync(change).ConfigureAwait(false);
                run.Results.Tell($"{topic.Name} now has min.insync.replicas={MinimumOf(topic)}.");
            }
        }
    }
}
