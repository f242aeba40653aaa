using Barnabas.Metadata.Images;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using static Barnabas.Metadata.Balancing.SettingChanges;

namespace Barnabas.Metadata.Balancing;

/// <summary>
/// Sends what an <see cref="Executor"/> decides. It may die between any two requests: whatever it sets is in the
/// journal before, and stays there until it has been removed. One call at a time.
/// </summary>
internal sealed class Balancer(IBrokerRequests brokers, Func<long> nowMs)
{
    public const string ThrottleSetting = "barnabas.balancer.throttle";
    public const string ExcludeSetting = "barnabas.balancer.exclude.topics";

    private readonly Executor _executor = new();

    public ClusterReader Reader { get; } = new(brokers, nowMs);

    /// <exception cref="BalancingException">A request has failed.</exception>
    public async Task<Round> StepAsync(ClusterSnapshot cluster, Goals goals)
    {
        Round round = _executor.Decide(cluster, goals, nowMs());
        List<MoveEntry> valid = [];
        try
        {
            await CancelAsync(round).ConfigureAwait(false);
            await RepeatAsync(round).ConfigureAwait(false);
            await ElectAsync(round).ConfigureAwait(false);
            await WriteSettingsAsync(round).ConfigureAwait(false);
            foreach (var (partition, disk) in round.Directories)
            {
                // The broker responds that it has no such replica, but remembers the directory.
                await MoveLogAsync(partition, disk.Broker, disk.Path).ConfigureAwait(false);
            }

            valid = round.Starts.Count == 0 ? [] : await Reader.StillValidAsync(cluster.Controller, round.Starts).ConfigureAwait(false);
        }
        finally
        {
            foreach (MoveEntry step in round.Starts.Except(valid))
            {
                _executor.Moves.OnNotStarted(step, null, round.NowMs);
            }
        }

        await StartAsync(round, valid).ConfigureAwait(false);
        return round;
    }

    /// <summary>Changes nothing. A caller with only some of the rights could begin a move that it cannot clean up.</summary>
    /// <exception cref="BalancingException">A right is missing, or a request has failed.</exception>
    public async Task RequireRightsAsync(BalancePlan plan)
    {
        var response = await brokers.SendAsync(IBrokerRequests.AnyBroker, new AlterPartitionReassignmentsRequest()).ConfigureAwait(false);
        if (response.ErrorCode == ErrorCode.ClusterAuthorizationFailed)
        {
            BalancingException.ThrowIfFailed(response.ErrorCode, "reassign partitions");
        }

        SettingChanges trial = new SettingChanges { ValidateOnly = true }.Erase(new RequestEntry());
        foreach (PlannedMove move in plan.Moves.Where(static move => move.Target.Except(move.Partition.Replicas).Any()))
        {
            trial.Add(ConfigResource.Topic(move.Partition.Topic.Name), Throttles.LeaderReplicas, Operation.Delete);
        }

        await trial.SendAsync(brokers, IBrokerRequests.AnyBroker).ConfigureAwait(false);
    }

    /// <summary>
    /// Keeps the topics of these partitions from growing with the cluster, by assigning the partitions to the replicas that
    /// they have. Apache Kafka may refuse that for single partitions, which does not matter, because its topics do not grow.
    /// </summary>
    /// <exception cref="BalancingException">The request has failed.</exception>
    public async Task PinAsync(int controller, IEnumerable<PartitionSnapshot> partitions)
    {
        var topics = partitions.Select(static p => new AlterPartitionReassignmentsRequest.ReassignableTopic
        {
            Name = p.Topic.Name,
            Partitions = [new() { PartitionIndex = p.Index, Replicas = [.. p.Target ?? p.Replicas] }],
        });
        var request = new AlterPartitionReassignmentsRequest { Topics = [.. topics] };
        var response = await brokers.SendAsync(controller, request).ConfigureAwait(false);
        BalancingException.ThrowIfFailed(response.ErrorCode, "reassign partitions", response.ErrorMessage);
    }

    private async Task WriteSettingsAsync(Round round)
    {
        await SendAsync(Lists(round, round.Ended, Operation.Subtract)).ConfigureAwait(false);

        // The rates of the whole cluster change in one step with their entries. Those of single brokers cannot.
        await SendAsync(new SettingChanges()
            .Erase(round.Ended).Erase(Shared(round.RatesToForget)).Rates(Shared(round.RatesToDelete), Operation.Delete)
            .Record(round.Running.Where(move => !round.Cluster.Settings.ContainsKey(move.Key)))
            .Record(round.Starts).Record(round.RatesToSet).Rates(Shared(round.RatesToSet), Operation.Set)).ConfigureAwait(false);
        round.Ended.ForEach(_executor.Moves.OnCleanedUp);
        await SendAsync(Lists(round, round.Starts, Operation.Append)
            .Rates(Own(round.RatesToDelete), Operation.Delete).Rates(Own(round.RatesToSet), Operation.Set)).ConfigureAwait(false);
        await SendAsync(new SettingChanges().Erase(Own(round.RatesToForget))).ConfigureAwait(false);

        Task SendAsync(SettingChanges changes) => changes.SendAsync(brokers, round.Cluster.Controller);

        static List<RateEntry> Shared(List<RateEntry> rates) => rates.FindAll(static rate => rate.Broker.Length == 0);

        static List<RateEntry> Own(List<RateEntry> rates) => rates.FindAll(static rate => rate.Broker.Length > 0);
    }

    /// <summary>Adds the moves to their topics' lists of throttled replicas, or takes them out.</summary>
    private static SettingChanges Lists(Round round, List<MoveEntry> moves, Operation operation)
    {
        var changes = new SettingChanges();
        foreach (var ofTopic in moves.GroupBy(static move => move.Partition.Topic))
        {
            TopicSnapshot? topic = round.Cluster.Partitions.GetValueOrDefault(ofTopic.First().Partition)?.Topic;
            Change(Throttles.LeaderReplicas, topic?.ThrottledLeaders, static move => move.Leaders);
            Change(Throttles.FollowerReplicas, topic?.ThrottledFollowers, static move => move.Followers);

            void Change(string key, string[]? listed, Func<MoveEntry, int[]> brokersOf)
            {
                string[] items = [.. ofTopic.SelectMany(brokersOf, Throttles.Item).Distinct()];
                if (items.Length == 0)
                {
                    return;
                }

                // Subtracting the last items would leave an empty setting behind.
                bool isLast = operation == Operation.Subtract && listed?.Except(items).Any() == false
                    && !round.Running.Exists(move => move.Partition.Topic == ofTopic.Key && brokersOf(move).Length > 0);
                var resource = new ConfigResource(ConfigResourceType.Topic, ofTopic.Key);
                changes.Add(resource, key, isLast ? Operation.Delete : operation, isLast ? null : string.Join(',', items));
            }
        }

        return changes;
    }

    private async Task StartAsync(Round round, List<MoveEntry> steps)
    {
        foreach (var alike in steps.Where(static step => step.Disk is null).GroupBy(static step => step.From.Length != step.To.Length))
        {
            await ReassignAsync(round, [.. alike], static step => [.. step.To], alike.Key, OnResult).ConfigureAwait(false);
        }

        foreach (MoveEntry step in steps)
        {
            if (step.Disk is var (broker, path))
            {
                OnResult(step, await MoveLogAsync(step.Partition, broker, path).ConfigureAwait(false), null);
            }
        }

        void OnResult(MoveEntry step, ErrorCode code, string? message)
        {
            string text = $"moves {step.Route}, {step.Reason}";
            if (code != ErrorCode.None)
            {
                text = $"cannot move {step.Route}: {BalancingException.Describe(code, message)}";
                bool isTransient = ErrorTable.Get(code).IsRetriable && code != ErrorCode.KafkaStorageError;
                _executor.Moves.OnNotStarted(step, isTransient ? null : text, round.NowMs);
            }

            round.Events.Add(new Remark(step.Partition, text));
        }
    }

    private async Task CancelAsync(Round round)
    {
        if (round.Cancellations.Count == 0)
        {
            return;
        }

        var targets = await Reader.TargetsAsync(round.Cluster.Controller).ConfigureAwait(false);
        var own = round.Cancellations.Where(move => move.Disk is null && targets.GetValueOrDefault(move.Partition, []).SequenceEqual(move.To));
        await ReassignAsync(round, [.. own.DistinctBy(static move => move.Partition)], static _ => null, true, OnResult).ConfigureAwait(false);
        foreach (MoveEntry move in round.Cancellations)
        {
            if (move.Disk is var (broker, _) && round.Cluster.Partitions[move.Partition].LogOn(broker) is { } origin)
            {
                OnResult(move, await MoveLogAsync(move.Partition, broker, origin.Disk.Path).ConfigureAwait(false), null);
            }
        }

        void OnResult(MoveEntry move, ErrorCode code, string? message)
        {
            if (code is not (ErrorCode.None or ErrorCode.NoReassignmentInProgress))
            {
                string reason = move.Disk is not null && code == ErrorCode.InvalidReplicaAssignment
                    ? "its directory is in cordoned.log.dirs"
                    : BalancingException.Describe(code, message);
                round.Events.RemoveAll(remark => remark.Partition == move.Partition);
                round.Refusals.Add(new Remark(move.Partition, $"cannot be moved back: {reason}"));
            }
        }
    }

    private async Task RepeatAsync(Round round)
    {
        if (round.Repetitions.Count == 0)
        {
            return;
        }

        var targets = await Reader.TargetsAsync(round.Cluster.Controller).ConfigureAwait(false);
        MoveEntry[] open = [.. round.Repetitions.Where(move => targets.GetValueOrDefault(move.Partition, []).SequenceEqual(move.To))];
        if (open.Length > 0)
        {
            await ReassignAsync(round, open, static move => [.. move.To], true, OnResult).ConfigureAwait(false);
        }

        void OnResult(MoveEntry move, ErrorCode code, string? message)
        {
            if (code != ErrorCode.None)
            {
                string text = $"cannot end its move {move.Route}: {BalancingException.Describe(code, message)}";
                round.Refusals.Add(new Remark(move.Partition, text));
            }
        }
    }

    private async Task ReassignAsync(
        Round round, MoveEntry[] moves, Func<MoveEntry, List<int>?> target, bool changesFactor, Action<MoveEntry, ErrorCode, string?> onResult)
    {
        var topics = moves.GroupBy(static move => move.Partition.Topic).Select(topic => new AlterPartitionReassignmentsRequest.ReassignableTopic
        {
            Name = topic.Key,
            Partitions =
            [
                .. topic.Select(move => new AlterPartitionReassignmentsRequest.ReassignablePartition
                {
                    PartitionIndex = move.Partition.Index,
                    Replicas = target(move),

                    // Only a new factor is somebody's choice of replicas.
                    UnknownTaggedFields = move.Goal == Goal.Factor
                        ? null
                        : [new RawTaggedField(ExtensionTags.BalancerMove, ReadOnlyMemory<byte>.Empty)],
                }),
            ],
        });
        var response = await brokers.SendAsync(round.Cluster.Controller, ApiKey.AlterPartitionReassignments, version =>
            new AlterPartitionReassignmentsRequest { AllowReplicationFactorChange = changesFactor || version == 0, Topics = [.. topics] })
            .ConfigureAwait(false);
        if (response.ErrorCode == ErrorCode.ClusterAuthorizationFailed && !round.Goals.IsCancelling)
        {
            // Nothing has started, and the next round takes the throttles back.
            Array.ForEach(moves, move => onResult(move, response.ErrorCode, response.ErrorMessage));
            return;
        }

        BalancingException.ThrowIfFailed(response.ErrorCode, "reassign partitions", response.ErrorMessage);
        var byName = moves.ToDictionary(static move => move.Partition);
        foreach (var topic in response.Responses)
        {
            topic.Partitions.ForEach(p => onResult(byName[new PartitionName(topic.Name, p.PartitionIndex)], p.ErrorCode, p.ErrorMessage));
        }
    }

    private async Task<ErrorCode> MoveLogAsync(PartitionName partition, int broker, string path)
    {
        var request = new AlterReplicaLogDirsRequest
        {
            Dirs = [new() { Path = path, Topics = [new() { Name = partition.Topic, Partitions = [partition.Index] }] }],
        };
        var response = await brokers.SendAsync(broker, request).ConfigureAwait(false);
        return response.Results is [{ Partitions: [var result] }] ? result.ErrorCode : ErrorCode.UnknownServerError;
    }

    private async Task ElectAsync(Round round)
    {
        if (round.Elections.Count == 0)
        {
            return;
        }

        var topics = round.Elections.Distinct().GroupBy(static name => name.Topic, static name => name.Index)
            .Select(static topic => new ElectLeadersRequest.TopicPartitionsData { Topic = topic.Key, Partitions = [.. topic] });
        var request = new ElectLeadersRequest { TopicPartitions = [.. topics] };
        var response = await brokers.SendAsync(round.Cluster.Controller, request).ConfigureAwait(false);
        BalancingException.ThrowIfFailed(response.ErrorCode, "elect the preferred leaders");
        round.Events.AddRange(
            from topic in response.ReplicaElectionResults
            from result in topic.PartitionResult
            where result.ErrorCode is not (ErrorCode.None or ErrorCode.ElectionNotNeeded)
            select new Remark(
                new PartitionName(topic.Topic, result.PartitionId),
                $"keeps its leader: {BalancingException.Describe(result.ErrorCode, result.ErrorMessage)}"));
    }
}
