using Barnabas.Client.Administration;
using Barnabas.Client.Clusters;
using Barnabas.Metadata.Status;
using Barnabas.Operations.Status;
using Barnabas.Operations.Surveys;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Cluster;

/// <summary>The API calls of the cluster page. Stateless.</summary>
internal static class ClusterApi
{
    private const int MaxLaggingGroups = 5;
    private const int MaxTroubles = 10_000;

    public static async Task<object> DescribeAsync(ApiCall call, BalanceJobs jobs)
    {
        var checking = call.StatusAsync();
        var surveying = call.SurveyAsync();
        await Task.WhenAll(checking, surveying);
        ClusterStatus status = await checking;
        Survey survey = await surveying;
        var groups = await call.Session.Ages.AddToAsync(survey.Groups.All, survey);
        var quorum = status.Controller.Quorum;
        return new Fields
        {
            ["clusterId"] = status.ClusterId,
            ["time"] = status.TimeMs,
            ["problems"] = status.Problems.Select(problem => Describe(problem, call.Session.Options.BootstrapServers)),
            ["unchecked"] = status.Unchecked.ToArray(),
            ["gaps"] = survey.Gaps.Concat(status.Facts.LacksController ? ["Reassignments are unknown until there is a controller."] : []),
            ["partitions"] = status.Topics.Values.Sum(),
            ["internalPartitions"] = status.Topics.Where(static topic => InternalTopic.Is(topic.Key)).Sum(static topic => topic.Value),
            ["hasQuorum"] = status.Facts.Voters is not null,
            ["lacksController"] = status.Facts.LacksController,
            ["controller"] = status.Controller.Id,
            ["voters"] = quorum?.CurrentVoters.Select(voter => new Fields
            {
                ["id"] = voter.ReplicaId,
                ["behind"] = voter.LogEndOffset < 0 ? (long?)null : Math.Max(quorum.HighWatermark - voter.LogEndOffset, 0),
                ["lastHeard"] = StatusField.TimeOf(voter.LastFetchTimestamp),
            }),
            ["brokers"] = BrokersOf(survey, status),
            ["mayDescribe"] = survey.ClusterRights.Allow(AclOperation.Describe),
            ["mayDrain"] = survey.ClusterRights.Allow(AclOperation.Alter),
            ["troubles"] = status.Partitions.Troubles.Take(MaxTroubles).ToArray(),
            ["offline"] = status.Partitions.CountOf(PartitionState.Offline),
            ["unreachable"] = status.Partitions.CountOf(PartitionState.Unreachable),
            ["underReplicated"] = status.Partitions.CountOf(PartitionState.UnderReplicated),
            ["isUnfinished"] = status.Problems.Any(static problem => problem.Code == ProblemKind.BalancingUnfinished.Code),
            ["job"] = jobs.StatusFor(call.Session),
            ["moves"] = status.Controller.Moves.Select(pair => Progress(pair.Key, pair.Value, survey.Find(pair.Key.Topic, pair.Key.Index))),
            ["traffic"] = !status.HasAllReports ? null : status.Reports.Select(
                static report => new Fields { ["node"] = report.NodeId, ["bytesIn"] = report.BytesIn, ["bytesOut"] = report.BytesOut }),
            ["backup"] = status.HasBackup || !status.HasAllReports ? new Fields { ["ageMs"] = status.BackupAgeMs } : null,
            ["mirror"] = status.HasMirrors ? new Fields { ["ageMs"] = status.MirrorAgeMs } : null,
            ["lagging"] = groups.Where(static group => group is { Lag: > 0, IsBookmark: false })
                .OrderByDescending(static group => group is { IsStuck: true, State: not "Empty" } or { HasSilentMember: true })
                .ThenByDescending(static group => group.Lag)
                .Take(MaxLaggingGroups),
        };
    }

    /// <summary>For the header of every page.</summary>
    public static async Task<object> CountProblemsAsync(ApiCall call)
    {
        ClusterStatus status = await call.StatusAsync();
        return new Fields
        {
            ["count"] = status.Problems.Count,
            ["isSevere"] = status.Problems.Any(static problem => problem.IsCritical),
            ["isComplete"] = status.Unchecked.Count == 0,
        };
    }

    private static Fields Describe(Problem problem, string servers) => new()
    {
        ["code"] = problem.Code,
        ["text"] = problem.Text,
        ["isSevere"] = problem.IsCritical,
        ["affected"] = problem.Affected,
        ["since"] = problem.SinceMs,
        ["details"] = problem.Details.ToArray(),
        ["fix"] = problem.Fix.Replace("--bootstrap-server HOST:PORT", $"--bootstrap-server {servers}", StringComparison.Ordinal),
    };

    private static BrokerRow[] BrokersOf(Survey survey, ClusterStatus status)
    {
        var replicas = survey.Partitions.SelectMany(static partition => partition.Replicas).CountBy(static broker => broker).ToDictionary();
        var leaders = survey.Partitions.CountBy(static partition => partition.Leader).ToDictionary();
        var fenced = status.Fenced.ToDictionary(
            static broker => broker.BrokerId,
            static broker => new BrokerFacts(new BrokerNode(broker.BrokerId, broker.Host, broker.Port, broker.Rack)));
        return
        [
            .. from id in status.Facts.Brokers.Keys.Order()
               let known = survey.Brokers.GetValueOrDefault(id) ?? fenced.GetValueOrDefault(id)
               select new BrokerRow(id, status.Facts.StateOf(id), known?.Address, known?.Rack)
               {
                   Replicas = replicas.GetValueOrDefault(id),
                   Leaders = leaders.GetValueOrDefault(id),
                   Directories = known?.Directories,
                   Version = status.ReportOf(id)?.Version,
                   Disks = [.. status.ReportOf(id)?.Disks.Select(RowOf) ?? []],
               },
        ];
    }

    private static BrokerRow.DiskRow RowOf(StatusReply.DiskFigures disk) =>
        new(disk.Path, disk.SyncsPerSecond, disk.SyncMs < 0 ? null : disk.SyncMs, disk.WaitMs < 0 ? null : disk.WaitMs);

    private static Move Progress(PartitionName id, ListPartitionReassignmentsResponse.OngoingPartitionReassignment move, PartitionFacts? facts) => new(
        id.Topic,
        id.Index,
        [.. move.Replicas.Except(move.RemovingReplicas)],
        [.. move.Replicas.Except(move.AddingReplicas)],
        facts?.Bytes * move.AddingReplicas.Count,
        move.AddingReplicas.Aggregate((long?)0, (sum, broker) => sum + facts?.BytesOn(broker)));
}
