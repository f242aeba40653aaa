using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using static Barnabas.Protocol.Diagnostics.Wording;

namespace Barnabas.Tools.Replicas;

/// <summary>Starts, watches and cancels the moves of a plan. Owned by one run.</summary>
internal sealed class ReassignmentRun(Invocation run, AdminClient admin, ReassignmentPlan plan)
{
    private readonly DirectoryMoves _directories = new(run, admin);

    private bool IsPlain => run.Results.Form == OutputForm.Plain;

    public async Task<int> ExecuteAsync(bool isAdditional, bool allowsReplicationFactorChange, long? throttle, long? directoryThrottle, long timeoutMs)
    {
        var moving = await admin.ListPartitionReassignmentsAsync(null, null, run.Cancellation).ConfigureAwait(false);
        if (!isAdditional && !moving.IsEmpty)
        {
            return Refuse(
                "Cannot execute because there is an existing partition assignment.  Use --additional to override this and create a new partition assignment in addition "
                + "to the existing one. The --additional flag can also be used to change the throttle by resubmitting the current reassignment.");
        }

        int[] present = await BrokersAsync().ConfigureAwait(false);
        if (plan.Partitions.Values.SelectMany(static replicas => replicas).Except(present).ToArray() is [var unknown, ..])
        {
            throw new ToolException($"Unknown broker id {unknown}");
        }

        var replicas = await ReplicasAsync().ConfigureAwait(false);
        var missing = InOrder(plan.Partitions.Keys.Where(partition => !replicas.ContainsKey(partition)));
        if (missing.Length > 0)
        {
            throw new ToolException($"Unable to find partition: {string.Join(", ", missing)}");
        }

        var paths = await DirectoryMoves.PathsAsync(admin, replicas, run.Cancellation).ConfigureAwait(false);
        Say("Current partition replica assignment", "", ReassignmentJson.Text(replicas, paths), "");
        Say("Save this to use as the --reassignment-json-file option during rollback");
        if (throttle >= 0 || directoryThrottle >= 0)
        {
            Say("Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.");
        }

        if (throttle is >= 0 and { } rate)
        {
            await ReplicationThrottle.LimitMovesAsync(admin, plan.Partitions, replicas, moving, present, rate, run.Cancellation).ConfigureAwait(false);
            Say($"The inter-broker throttle limit was set to {rate} B/s");
        }

        if (directoryThrottle is >= 0 and { } directoryRate)
        {
            await ReplicationThrottle.LimitDirectoriesAsync(admin, plan.Directories.Keys.Select(static replica => replica.BrokerId), directoryRate, run.Cancellation).ConfigureAwait(false);
            Say($"The replica-alter-dir throttle limit was set to {directoryRate} B/s");
        }

        var outcomes = await admin.AlterPartitionReassignmentsAsync(
            plan.Partitions.ToDictionary(static pair => pair.Key, static pair => (ImmutableArray<int>?)pair.Value),
            new ReassignmentOptions { AllowReplicationFactorChange = allowsReplicationFactorChange },
            run.Cancellation).ConfigureAwait(false);
        if (!outcomes.AllSucceeded)
        {
            return Refuse(["Error reassigning partition(s):", .. ErrorsOf(outcomes)]);
        }

        Show("Moves that have started", plan.Partitions.Keys, $"Successfully started partition {Plural(plan.Partitions.Count, "reassignment")} for");
        return await _directories.StartAsync(plan.Directories, timeoutMs).ConfigureAwait(false);
    }

    public async Task<int> VerifyAsync(bool preservesThrottles)
    {
        var moving = await admin.ListPartitionReassignmentsAsync(null, null, run.Cancellation).ConfigureAwait(false);
        var replicas = await ReplicasAsync().ConfigureAwait(false);
        var listing = new Listing("Moves", "Topic", "Partition", "Target", "Replicas", "Is Moving");
        List<string> sentences = ["Status of partition reassignment:"];
        foreach (var partition in InOrder(plan.Partitions.Keys))
        {
            var target = plan.Partitions[partition];
            bool isMoving = moving.TryGetValue(partition, out var move);
            ImmutableArray<int> present = isMoving ? move!.Replicas : replicas.GetValueOrDefault(partition, []);
            listing.Add(partition.Topic, partition.Partition, target, present, isMoving);
            sentences.Add(isMoving ? $"Reassignment of partition {partition} is still in progress."
                : present.SequenceEqual(target) ? $"Reassignment of partition {partition} is completed."
                : $"There is no active reassignment of partition {partition}, but replica set is {string.Join(',', present)} rather than {string.Join(',', target)}.");
        }

        run.Results.Show(listing, writer => writer.WriteLines(sentences));
        bool areDirectoriesDone = await _directories.VerifyAsync(plan.Directories).ConfigureAwait(false);
        if (moving.IsEmpty && areDirectoriesDone && !preservesThrottles)
        {
            await ClearThrottlesAsync().ConfigureAwait(false);
        }

        return 0;
    }

    public async Task<int> CancelAsync(bool preservesThrottles, long timeoutMs)
    {
        var moving = await admin.ListPartitionReassignmentsAsync([.. plan.Partitions.Keys], null, run.Cancellation).ConfigureAwait(false);
        if (moving.IsEmpty)
        {
            Say("None of the specified partition reassignments are active.");
        }
        else
        {
            var outcomes = await admin.AlterPartitionReassignmentsAsync(
                moving.Keys.ToDictionary(static partition => partition, static _ => (ImmutableArray<int>?)null), null, run.Cancellation).ConfigureAwait(false);
            if (!outcomes.AllSucceeded)
            {
                return Refuse([$"Error cancelling partition {Plural(outcomes.Failures.Count(), "reassignment")} for:", .. ErrorsOf(outcomes)]);
            }
        }

        Show("Cancelled moves", [.. moving.Keys], $"Successfully cancelled partition {Plural(moving.Count, "reassignment")} for:");
        int result = await _directories.CancelAsync(plan.Directories, timeoutMs).ConfigureAwait(false);
        if (!preservesThrottles)
        {
            await ClearThrottlesAsync().ConfigureAwait(false);
        }

        return result;
    }

    private static TopicPartition[] InOrder(IEnumerable<TopicPartition> partitions) =>
        [.. partitions.OrderBy(static partition => partition.Topic, StringComparer.Ordinal).ThenBy(static partition => partition.Partition)];

    private static IEnumerable<string> ErrorsOf(Outcomes<TopicPartition, Done> outcomes) =>
        InOrder(outcomes.Failures.Select(static failure => failure.Key)).Select(partition => $"{partition}: {outcomes[partition].Error!.Message}");

    private void Say(params IEnumerable<string> lines)
    {
        if (IsPlain)
        {
            run.Out.WriteLines(lines);
        }
    }

    /// <summary>Kafka's tool prints the reason for a refusal on standard output.</summary>
    private int Refuse(params IEnumerable<string> lines)
    {
        (IsPlain ? run.Out : run.Context.Error).WriteLines(lines);
        return ToolRunner.Failure;
    }

    private void Show(string title, IEnumerable<TopicPartition> partitions, string sentence)
    {
        var listing = new Listing(title, "Topic", "Partition");
        var ordered = InOrder(partitions);
        foreach (var partition in ordered)
        {
            listing.Add(partition.Topic, partition.Partition);
        }

        run.Results.Show(listing, writer =>
        {
            if (ordered.Length > 0)
            {
                writer.WriteLine($"{sentence} {string.Join(',', ordered)}");
            }
        });
    }

    private async Task ClearThrottlesAsync()
    {
        int[] brokers = [.. (await BrokersAsync().ConfigureAwait(false)).Order()];
        foreach (int down in plan.Partitions.Values.SelectMany(static replicas => replicas).Except(brokers))
        {
            run.Context.Error.WriteLine($"Broker {down} is down, so it keeps any throttle that it has. Run --verify again when it is back.");
        }

        string[] topics = [.. plan.Partitions.Keys.Select(static partition => partition.Topic).Distinct().Order(StringComparer.Ordinal)];
        Say($"Clearing broker-level throttles on {Plural(brokers.Length, "broker")} {string.Join(',', brokers)}");
        Say($"Clearing topic-level throttles on {Plural(topics.Length, "topic")} {string.Join(',', topics)}");
        await ReplicationThrottle.ClearAsync(admin, brokers, topics, run.Cancellation).ConfigureAwait(false);
    }

    private Task<int[]> BrokersAsync() => LiveBrokers.ListAsync(admin, run.Cancellation);

    /// <summary>The current replicas of the plan's partitions. Unknown partitions are left out.</summary>
    private async Task<Dictionary<TopicPartition, ImmutableArray<int>>> ReplicasAsync()
    {
        var described = await admin.DescribeTopicsAsync(plan.Partitions.Keys.Select(static partition => partition.Topic).Distinct(), null, run.Cancellation).ConfigureAwait(false);
        if (described.Failures.FirstOrDefault(static failure => failure.Value.Code != ErrorCode.UnknownTopicOrPartition) is { Value: { } failure })
        {
            throw failure;
        }

        return described.Values.Where(static topic => topic.IsSuccess)
            .SelectMany(static topic => topic.Value.Partitions.Select(partition => (Id: new TopicPartition(topic.Value.Name, partition.Partition), partition.Replicas)))
            .Where(partition => plan.Partitions.ContainsKey(partition.Id))
            .ToDictionary(static partition => partition.Id, static partition => partition.Replicas.Select(static replica => replica.Id).ToImmutableArray());
    }
}
