using System.CommandLine;
using System.Globalization;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Protocol.Wire;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Quorum;

/// <summary><c>kafka-metadata-quorum describe</c>.</summary>
internal sealed class DescribeQuorumTool(MetadataQuorumTool quorum) : Tool
{
    internal override string Name => "describe";

    internal override string Summary => "Describes the quorum: --status for who leads and how far followers are behind, --replication for every replica.";

    internal override string[] Examples => ["--status"];

    internal override IEnumerable<Option> Options => [Status, Replication, HumanReadable];

    private Option<bool> Status { get; } = Flags.Switch("--status", "Leader, epoch, high watermark, voters and observers.");

    private Option<bool> Replication { get; } = Flags.Switch("--replication", "The progress of each replica.");

    private Option<bool> HumanReadable { get; } = Flags.Switch("--human-readable", "With --replication: shows ages instead of timestamps.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        if (run.Has(Status) && run.Has(Replication))
        {
            throw new UsageException("Only one of --status or --replication should be specified with describe sub-command");
        }

        if (!run.Has(Status) && !run.Has(Replication))
        {
            throw new UsageException("One of --status or --replication must be specified with describe sub-command");
        }

        if (run.Has(Status) && run.Has(HumanReadable))
        {
            throw new UsageException("The option --human-readable is only supported along with --replication");
        }

        await using var admin = await quorum.OpenAdminAsync(run).ConfigureAwait(false);
        var described = await admin.DescribeMetadataQuorumAsync(null, run.Cancellation).ConfigureAwait(false);
        if (described.Voters.All(voter => voter.Id != described.LeaderId))
        {
            throw new ToolException("The metadata quorum has no leader at this moment: try again, and check that a majority of the controllers is running.");
        }

        if (run.Has(Replication))
        {
            ShowReplication(run, described);
        }
        else
        {
            ShowStatus(run, described, (await admin.DescribeClusterAsync(null, run.Cancellation).ConfigureAwait(false)).ClusterId);
        }

        return 0;
    }

    private void ShowReplication(Invocation run, QuorumDescription quorum)
    {
        var leader = quorum.Voters.First(voter => voter.Id == quorum.LeaderId);
        (QuorumReplica Replica, string Status)[] replicas =
        [
            (leader, "Leader"),
            .. quorum.Voters.Where(voter => voter.Id != quorum.LeaderId).Select(static voter => (voter, "Follower")),
            .. quorum.Observers.Select(static observer => (observer, "Observer")),
        ];
        var listing = new Listing("Replicas of the metadata", "Node Id", "Directory Id", "Log End Offset", "Lag", "Last Fetch Timestamp", "Last Caught Up Timestamp", "Status");
        foreach (var (replica, status) in replicas)
        {
            listing.Add(replica.Id, DirectoryOf(replica), replica.LogEndOffset, leader.LogEndOffset - replica.LogEndOffset, replica.LastFetchTimestamp, replica.LastCaughtUpTimestamp, status);
        }

        run.Results.Show(listing, writer => TabbedTable.Write(
            writer,
            ["NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"],
            [
                .. replicas.Select(row => new[]
                {
                    Text(row.Replica.Id), KafkaUuid.ToText(row.Replica.DirectoryId), Text(row.Replica.LogEndOffset), Text(leader.LogEndOffset - row.Replica.LogEndOffset),
                    Time(run, row.Replica.LastFetchTimestamp), Time(run, row.Replica.LastCaughtUpTimestamp), row.Status,
                }),
            ]));
    }

    private static void ShowStatus(Invocation run, QuorumDescription quorum, string? clusterId)
    {
        var leader = quorum.Voters.First(voter => voter.Id == quorum.LeaderId);
        var last = quorum.Voters.MinBy(static voter => voter.LogEndOffset)!;
        long lag = leader.LogEndOffset - last.LogEndOffset;
        long lagMs = last.Id == leader.Id ? 0 : leader.LastCaughtUpTimestamp - last.LastCaughtUpTimestamp ?? -1;
        string[] voters = [.. quorum.Voters.Select(replica => Describe(quorum, replica))];
        string[] observers = [.. quorum.Observers.Select(replica => Describe(quorum, replica))];
        var listing = new Listing("Metadata quorum", "Cluster Id", "Leader Id", "Leader Epoch", "High Watermark", "Max Follower Lag", "Max Follower Lag Time Ms", "Current Voters", "Current Observers")
            .Add(clusterId, quorum.LeaderId, quorum.LeaderEpoch, quorum.HighWatermark, lag, lagMs, Nodes("Voters", quorum, quorum.Voters), Nodes("Observers", quorum, quorum.Observers));
        run.Results.Show(listing, writer => writer.WriteLines(
            $"ClusterId:              {clusterId}",
            $"LeaderId:               {quorum.LeaderId}",
            $"LeaderEpoch:            {quorum.LeaderEpoch}",
            $"HighWatermark:          {quorum.HighWatermark}",
            $"MaxFollowerLag:         {lag}",
            $"MaxFollowerLagTimeMs:   {lagMs}",
            $"CurrentVoters:          [{string.Join(", ", voters)}]",
            $"CurrentObservers:       [{string.Join(", ", observers)}]"));
    }

    private static Listing Nodes(string title, QuorumDescription quorum, IEnumerable<QuorumReplica> replicas)
    {
        var listing = new Listing(title, "Id", "Directory Id", "Endpoints");
        foreach (var replica in replicas)
        {
            listing.Add(replica.Id, DirectoryOf(replica), EndpointsOf(quorum, replica));
        }

        return listing;
    }

    private static string Describe(QuorumDescription quorum, QuorumReplica replica)
    {
        string directory = DirectoryOf(replica) is { } id ? $"\"directoryId\": \"{id}\"" : "";
        string[] endpoints = EndpointsOf(quorum, replica);
        string listed = endpoints.Length == 0 ? "" : $"\"endpoints\": [{string.Join(", ", endpoints.Select(static endpoint => $"\"{endpoint}\""))}]";
        return $"{{{string.Join(", ", new[] { $"\"id\": {replica.Id}", directory, listed }.Where(static part => part.Length > 0))}}}";
    }

    private static string[] EndpointsOf(QuorumDescription quorum, QuorumReplica replica) =>
        [.. quorum.Nodes.Where(node => node.Id == replica.Id).SelectMany(static node => node.Endpoints).Select(static endpoint => $"{endpoint.Listener}://{endpoint.Host}:{endpoint.Port}")];

    private static string? DirectoryOf(QuorumReplica replica) => replica.DirectoryId == Guid.Empty ? null : KafkaUuid.ToText(replica.DirectoryId);

    private string Time(Invocation run, long? timestamp) => timestamp is not { } time ? "-1"
        : run.Has(HumanReadable) ? $"{Math.Max(0, run.Context.NowMs - time)} ms ago"
        : Text(time);

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
