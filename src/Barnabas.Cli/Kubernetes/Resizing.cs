using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Images;
using Barnabas.Operations.Balancing;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Running;
using static Barnabas.Metadata.Balancing.SettingChanges;

namespace Barnabas.Cli.Kubernetes;

/// <summary>
/// Fits voters, brokers and replicas to the size of a release. Every step starts from the cluster's state, so it continues
/// work that was interrupted. Owned by one attempt of a hook or a node.
/// </summary>
internal sealed class Resizing(BalanceWork work, Release release)
{
    /// <summary>
    /// Followed by 1 or 2, a cluster-wide setting which records that topics could not have more replicas. The number is in
    /// the name, because the values of unknown settings are hidden.
    /// </summary>
    private const string SmallMark = "barnabas.kubernetes.replicas.";

    private const int BackoffMs = 1000;

    /// <summary>Is told of each change, and of each wait.</summary>
    public required Action<string> Tell { get; init; }

    /// <summary>Called between the steps. It throws if the work must not go on.</summary>
    public Action? Check { get; init; }

    private CancellationToken Cancellation => work.Cancellation;

    /// <summary>The <see cref="Release.Replicas"/> that the topics were last fitted to.</summary>
    public static int ReplicasBefore<TValue>(IReadOnlyDictionary<string, TValue> clusterSettings) => Enumerable.Range(1, Release.SafeCount - 1)
        .FirstOrDefault(count => clusterSettings.ContainsKey($"{SmallMark}{count}"), Release.SafeCount);

    /// <summary>Before the pods change: takes replicas and votes from the nodes that will go.</summary>
    /// <param name="mounted">The hashes of the releases that the nodes may have until then.</param>
    public async Task PrepareAsync(IEnumerable<string> mounted)
    {
        ClusterSnapshot cluster = await work.ReadAsync().ConfigureAwait(false);
        RequireEnoughBrokers(cluster);
        IEnumerable<string> marks = mounted.Select(hash => ReleaseMarks.Shrinking(hash, release));
        await work.ChangeAsync(ReleaseMarks.Replace(cluster, ReleaseMarks.Superseded, marks)).ConfigureAwait(false);
        await DrainAsync().ConfigureAwait(false);
        await FitVotersAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// While the pods change: a removed node that restarted after the hook may have left with a vote or replicas, and
    /// the pods that are to stop would wait for its return.
    /// </summary>
    public async Task ReplaceDepartedAsync(PodStatus[] pods)
    {
        if (VoterSteps.Departed(await QuorumAsync().ConfigureAwait(false), release.Controllers, pods) is { } voter)
        {
            await RemoveAsync(voter).ConfigureAwait(false);
        }

        ClusterSnapshot cluster = await work.ReadAsync().ConfigureAwait(false);
        if (!Undrained(cluster).All(cluster.IsUp))
        {
            await DrainAsync().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// After the pods have changed: unregisters the nodes that are gone, and adds the replicas that now fit. Returns early if it
    /// is too soon for that, so that the caller looks at the pods again.
    /// </summary>
    /// <param name="hash">Is marked as finished at the end.</param>
    /// <param name="uptimeMs">Of the broker that has started last.</param>
    public async Task FinishAsync(string hash, long uptimeMs)
    {
        if (IsTooEarly(await work.ReadAsync().ConfigureAwait(false)))
        {
            return;
        }

        // A removed node that restarted after the hook may have a vote or replicas again.
        await FitVotersAsync().ConfigureAwait(false);
        await DrainAsync().ConfigureAwait(false);
        ClusterSnapshot cluster = await work.ReadAsync().ConfigureAwait(false);
        if (IsTooEarly(cluster))
        {
            return;
        }

        foreach (int id in Leaving(cluster))
        {
            await UnregisterAsync($"Broker {id}", work.Admin.UnregisterBrokerAsync(id, null, Cancellation)).ConfigureAwait(false);
        }

        for (int id = release.Controllers; id < Release.MaxControllers; id++)
        {
            await UnregisterAsync($"Controller {id}", work.Admin.UnregisterControllerAsync(id, null, Cancellation)).ConfigureAwait(false);
        }

        await ReplicateAsync().ConfigureAwait(false);
        await SpreadAsync((release.RestartGapSeconds * 1000L) - uptimeMs).ConfigureAwait(false);
        cluster = await work.ReadAsync().ConfigureAwait(false);
        await ChangeAsync(ReleaseMarks.Replace(cluster, ReleaseMarks.Finished, hash)).ConfigureAwait(false);
        Tell("The cluster now has the nodes that the Helm values specify.");
    }

    /// <summary>Asks the brokers to even out now, not in ten minutes.</summary>
    private async Task SpreadAsync(long notBeforeMs)
    {
        ClusterSnapshot cluster = await work.ReadAsync().ConfigureAwait(false);
        bool isOn = (cluster.Settings.GetValueOrDefault("barnabas.balancer.mode")
            ?? Release.AsText(release.Config).GetValueOrDefault("barnabas.balancer.mode")) is null or "auto";
        if (isOn && Planner.Plan(cluster, Goals.Of(cluster)).Moves.Count > 0)
        {
            while (work.ElapsedMs < notBeforeMs)
            {
                await WaitAsync("Clients may still have the old address of a pod that would become a leader").ConfigureAwait(false);
            }

            await work.RequestAsync(cluster).ConfigureAwait(false);
            Tell("The brokers spread the replicas in the background. See 'barnabas balance --status'.");
        }
    }

    private bool IsTooEarly(ClusterSnapshot cluster)
    {
        if (Array.FindAll(Leaving(cluster), cluster.IsUp) is [int running, ..])
        {
            Tell($"Waiting: Broker {running} has not stopped yet.");
            return true;
        }

        // Our moves would take over from an operator's command.
        if (cluster.Journal.OfType<CommandEntry>().Any() && cluster.Partitions.Values.Any(p => p.IsMoving && p.Replicas.All(cluster.IsUp)))
        {
            Tell("Waiting: A command is moving replicas.");
            return true;
        }

        return false;
    }

    private async Task WaitAsync(string reason)
    {
        Tell($"Waiting: {reason}.");
        await work.DelayAsync(BackoffMs).ConfigureAwait(false);
        Check?.Invoke();
    }

    private Task ChangeAsync(SettingChanges changes)
    {
        Check?.Invoke();
        return work.ChangeAsync(changes);
    }

    private int[] Leaving(ClusterSnapshot cluster) => [.. cluster.Brokers.Keys.Except(release.BrokerIds).OrderDescending()];

    private int[] Undrained(ClusterSnapshot cluster) =>
        [.. Leaving(cluster).Intersect(cluster.Partitions.Values.SelectMany(static p => p.Replicas))];

    private Task<QuorumDescription> QuorumAsync() => work.Admin.DescribeMetadataQuorumAsync(null, Cancellation);

    private void RequireEnoughBrokers(ClusterSnapshot cluster)
    {
        int staying = cluster.Brokers.Count - Leaving(cluster).Length;
        if (cluster.Partitions.Values.FirstOrDefault(p => (p.Target ?? p.Replicas).Length > staying) is { } wide)
        {
            throw new ToolException(
                $"{wide.Name} has more replicas than the {Wording.Count(staying, "broker")} that would stay, so nothing was changed. "
                + "Add brokers in an upgrade of their own, or lower the replication factor with 'barnabas topics --alter "
                + "--replication-factor'.");
        }
    }

    private async Task DrainAsync()
    {
        ClusterSnapshot cluster = await work.ReadAsync().ConfigureAwait(false);
        int[] leaving = Leaving(cluster);
        if (leaving.Length > 0)
        {
            RequireEnoughBrokers(cluster);
        }

        while (true)
        {
            // In every round, because a broker that was down may have returned.
            await CordonAsync(cluster, leaving).ConfigureAwait(false);
            cluster = await work.ReadAsync().ConfigureAwait(false);
            if (Undrained(cluster).Intersect(leaving).ToArray() is not [int id, ..])
            {
                return;
            }

            Tell($"Draining broker {id}.");
            await MoveAsync(new Drain(id).GoalsIn(cluster)).ConfigureAwait(false);
            cluster = await work.ReadAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Also lifts the others' cordons, which outlast an abandoned upgrade, and a broker whose id is used again.</summary>
    private async Task CordonAsync(ClusterSnapshot cluster, int[] leaving)
    {
        while (cluster.Brokers.Values.FirstOrDefault(b => b.Disks.Any(disk => disk.IsCordoned != leaving.Contains(b.Id))) is { } broker)
        {
            bool leaves = leaving.Contains(broker.Id);
            var change = new SettingChanges().Add(
                ConfigResource.Broker(broker.Id), Drain.Cordon, leaves ? Operation.Set : Operation.Delete, leaves ? "*" : null);
            await ChangeAsync(change).ConfigureAwait(false);
            while (!leaves && await IsCordonedAtControllerAsync(broker.Id).ConfigureAwait(false))
            {
                await WaitAsync($"The controller still treats broker {broker.Id} as cordoned").ConfigureAwait(false);
            }

            Tell(leaves ? $"Broker {broker.Id} gets no new replicas." : $"Broker {broker.Id} takes replicas again.");
            cluster = await work.ReadAsync().ConfigureAwait(false);
        }
    }

    /// <summary>The controller learns of a cordon from the broker's next heartbeat, and shows it only by refusing replicas.</summary>
    private async Task<bool> IsCordonedAtControllerAsync(int id)
    {
        var topic = new NewTopic("barnabas-cordon-check") { Assignments = [[id]] };
        var trial = await work.Admin.CreateTopicsAsync([topic], new AlterationOptions { ValidateOnly = true }, Cancellation).ConfigureAwait(false);
        return trial[topic.Name].Error?.Code == ErrorCode.InvalidReplicaAssignment;
    }

    private async Task MoveAsync(Goals goals)
    {
        ClusterSnapshot cluster = await work.MeasureAsync().ConfigureAwait(false);
        BalancePlan plan = Planner.Plan(cluster, goals);
        if (plan.IsImpossible)
        {
            throw new ToolException([BalanceText.Impossible, .. BalanceText.Few(plan.Refusals)]);
        }

        Check?.Invoke();
        HashSet<string> told = [];
        CommandEntry command = await work.BeginAsync(cluster, goals).ConfigureAwait(false);
        await work.FinishAsync(command, goals, Show).ConfigureAwait(false);

        void Show(Round round)
        {
            round.Events.ForEach(remark => Tell($"{remark}."));
            HashSet<string> standing = [.. BalanceText.Few([.. round.Refusals, .. round.Waits, .. round.Notes])];
            foreach (string line in standing.Except(told))
            {
                Tell(line);
            }

            told = standing;
            Check?.Invoke();
        }
    }

    private async Task FitVotersAsync()
    {
        while (VoterSteps.ToAdd(await QuorumAsync().ConfigureAwait(false), release.Controllers) is { } node)
        {
            Check?.Invoke();
            var endpoint = new QuorumEndpoint(Release.ControllerListener, release.HostOf(node.Id), Release.ControllerPort);
            await work.Admin.AddRaftVoterAsync(node.Id, node.DirectoryId, [endpoint], null, Cancellation).ConfigureAwait(false);
            Tell($"Node {node.Id} is a voter again.");
        }

        while (await QuorumAsync().ConfigureAwait(false) is var quorum && quorum.Voters.Any(voter => voter.Id >= release.Controllers))
        {
            if (VoterSteps.ToRemove(quorum, release.Controllers) is not { } leaving)
            {
                await WaitAsync("Too few of the controllers that stay are running and up to date").ConfigureAwait(false);
                continue;
            }

            await RemoveAsync(leaving).ConfigureAwait(false);
        }
    }

    private async Task RemoveAsync(QuorumReplica voter)
    {
        await work.Admin.RemoveRaftVoterAsync(voter.Id, voter.DirectoryId, null, Cancellation).ConfigureAwait(false);
        Tell($"Node {voter.Id} is no longer a voter.");
    }

    private async Task UnregisterAsync(string node, Task call)
    {
        try
        {
            await call.ConfigureAwait(false);
            Tell($"{node} is unregistered.");
        }
        catch (KafkaException failure) when (
            failure.Code is ErrorCode.BrokerIdNotRegistered or ErrorCode.ControllerIdNotRegistered or ErrorCode.UnsupportedVersion)
        {
            // It is gone already, or metadata.version is too low to unregister a controller.
        }
    }

    private async Task ReplicateAsync()
    {
        var rules = new ReplicaRules(release);
        ClusterSnapshot cluster = await work.ReadAsync().ConfigureAwait(false);
        int before = ReplicasBefore(cluster.Settings);
        while (rules.Raises(cluster, before) is { Count: > 0 } factors)
        {
            Tell($"Adding replicas to {Wording.Count(factors.Count, "topic")}.");
            await MoveAsync(Goals.Of(cluster) with { UpTo = Goal.Factor, Factors = factors }).ConfigureAwait(false);
            cluster = await work.ReadAsync().ConfigureAwait(false);
        }

        var changes = new SettingChanges();
        foreach (TopicSnapshot topic in cluster.Partitions.Values.Select(static p => p.Topic).Where(t => rules.MinimumOf(t.Name) > t.MinIsr))
        {
            var resource = new ConfigResource(ConfigResourceType.Topic, topic.Name);
            changes.Add(resource, ReplicaRules.MinIsr, Operation.Set, $"{rules.MinimumOf(topic.Name)}");
        }

        // A cluster stores the minimum that it was created with, which then overrides the nodes' own.
        if (before != release.Replicas)
        {
            changes.Add(ConfigResource.ClusterDefault, ReplicaRules.MinIsr, Operation.Set, $"{rules.ClusterMinimum}");
            changes.Add(ConfigResource.ClusterDefault, $"{SmallMark}{before}", Operation.Delete);
        }

        if (release.Replicas < Release.SafeCount)
        {
            changes.Add(ConfigResource.ClusterDefault, $"{SmallMark}{release.Replicas}", Operation.Set, "1");
        }

        await ChangeAsync(changes).ConfigureAwait(false);
    }
}
