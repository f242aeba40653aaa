using System.CommandLine;
using System.Globalization;
using System.Net.Sockets;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Cli.Kubernetes;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Metadata;
using Barnabas.Raft;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Voters;
using Barnabas.Storage.Context;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Storage;

/// <summary><c>storage recover-quorum</c>: makes a stopped controller the only voter. Kafka has no such command.</summary>
internal sealed class RecoverQuorumTool : Tool
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    public RecoverQuorumTool() => Config.Aliases.Add("-c");

    internal override string Name => "recover-quorum";

    internal override string Summary =>
        "Makes a stopped controller the only voter, after the majority of the controllers is lost for good. Shows what may be lost.";

    internal override string[] Examples => ["--config config/server.properties", "--config config/server.properties --execute"];

    internal override IEnumerable<Option> Options => [Config, Kubernetes, Execute];

    private Option<string?> Config { get; } = Flags.Text("--config", "file", "The surviving controller's server.properties file.");

    private Option<bool> Kubernetes { get; } =
        Flags.Switch("--kubernetes", "In place of --config, in a pod of the Helm chart. Its node restarts by itself.");

    private Option<bool> Execute { get; } = Flags.Switch("--execute", "Recovers the quorum. Use this flag on one node only.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        run.RequireOneOf(Config, Kubernetes);
        try
        {
            await (run.Has(Kubernetes) ? RunInPodAsync(run) : RunOnMachineAsync(run));
            return 0;
        }
        catch (RestoreException failure)
        {
            throw new ToolException(failure.Message, failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidDataException
            or RaftStorageException or MetadataRecordException)
        {
            throw new ToolException($"The quorum cannot be recovered from this node: {failure.Message}", failure);
        }
    }

    private async Task RunOnMachineAsync(Invocation run)
    {
        BrokerConfiguration node = NodeConfiguration.Load(run.Require(Config));
        using IDisposable stopped = NodeConfiguration.LockMetadata(node);
        await ShowAndRecoverAsync(run, node, async survivor =>
        {
            await RequireStoppedAsync(survivor.Others, run.Cancellation);
            return [.. NextSteps(node, survivor.Recover())];
        });
    }

    private async Task RunInPodAsync(Invocation run)
    {
        var recovery = new PodRecovery(new PodFiles());
        DirectoryInfo scratch = Directory.CreateTempSubdirectory("barnabas-recovery-");
        try
        {
            await ShowAndRecoverAsync(run, recovery.CopyTo(scratch.FullName), async survivor =>
            {
                await recovery.RequestAsync(survivor, run.Cancellation);
                return ["The recovery is requested. The node restarts, and logs \"This node is now the only voter\" with the place of "
                    + "its old metadata. The empty pods then join the cluster."];
            });
        }
        finally
        {
            scratch.Delete(recursive: true);
        }
    }

    /// <param name="run">The command.</param>
    /// <param name="node">The survivor's settings.</param>
    /// <param name="recover">Returns what has happened, and what to do next.</param>
    private async Task ShowAndRecoverAsync(Invocation run, BrokerConfiguration node, Func<SurvivingController, Task<string[]>> recover)
    {
        using SurvivingController survivor = SurvivingController.Open(node, new StorageContext(run.Context.Time, run.Context.Random));
        if (survivor.IsOnlyVoter)
        {
            run.Results.Show(NoPartitions(), writer => writer.WriteLine($"Node {node.NodeId} is the only voter already."));
            return;
        }

        string[] outcome = run.Has(Execute)
            ? await recover(survivor)
            : ["Nothing was changed. Choose the survivor with the highest epoch and offset, and add --execute there."];
        Show(run, node, survivor, outcome);
    }

    private static Listing NoPartitions() => new("Partitions at risk", "Topic", "Partition", "Other Replicas");

    /// <summary>A recovery would stop a quorum that still works. Silence proves no loss, so that stays the operator's decision.</summary>
    private static async Task RequireStoppedAsync(IReadOnlyList<Voter> others, CancellationToken cancellation)
    {
        string?[] answers = await Task.WhenAll(
            from voter in others
            from endpoint in voter.Endpoints.Take(1)
            select DescribeIfRunningAsync(voter.Id, endpoint.Address, cancellation));
        if (answers.OfType<string>().ToArray() is [_, ..] running)
        {
            throw new ToolException(
                $"Nothing was changed, because other controllers are running: {string.Join(", ", running)}. "
                    + "If those controllers have kept their disks, "
                + "start this node instead: together they may be a majority. Otherwise stop those controllers, and repeat the command.");
        }
    }

    private static async Task<string?> DescribeIfRunningAsync(int id, NodeAddress address, CancellationToken cancellation)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(address.Host, address.Port, cancellation).AsTask().WaitAsync(ConnectTimeout, cancellation);
            return $"{id} at {address.Host}:{address.Port}";
        }
        catch (Exception failure) when (failure is SocketException or TimeoutException)
        {
            return null;
        }
    }

    private static void Show(Invocation run, BrokerConfiguration node, SurvivingController survivor, string[] outcome)
    {
        int[] others = [.. survivor.Others.Select(static voter => voter.Id)];
        PartitionAtRisk[] risks = [.. RecoveredMetadata.AtRisk(survivor.Image, others)];
        Listing listing = NoPartitions();
        foreach (PartitionAtRisk risk in risks)
        {
            listing.Add(risk.Topic, risk.Partition, risk.OtherReplicas);
        }

        DateTimeOffset changed = DateTimeOffset.FromUnixTimeMilliseconds(survivor.Image.Provenance.LastTimestamp);
        run.Results.Show(listing, writer =>
        {
            writer.WriteLines(
                $"Node {node.NodeId} has the metadata up to epoch {survivor.End.Epoch}, offset {survivor.End.Offset}. "
                + $"Its last record is from {changed.ToString("u", CultureInfo.InvariantCulture)}.",
                $"Number of topics: {survivor.Image.Topics.ById.Count}. Do not recover from a node that was formatted after the failure.",
                "Any later changes of topics, assignments, settings, users and ACLs are lost.",
                "If such changes exist, partitions that the brokers set aside may be the only copies, "
                    + "and an outdated retention could delete records.",
                "A recovery therefore pauses retention and compaction, so the disks fill up. "
                    + "Check the topics' settings afterwards, and resume with",
                $"  barnabas configs --bootstrap-server HOST:PORT --alter --broker-defaults --delete-config {LogsConfigs.LogCleanupPaused.Name}",
                others.Length == 0 ? "No other node has a vote." : $"These nodes lose their vote: {string.Join(", ", others)}.",
                risks.Length == 0
                    ? "At that time, every partition had a complete replica on another node."
                    : "If the other nodes' disks are gone, these partitions lose records:");
            foreach (PartitionAtRisk risk in risks)
            {
                writer.WriteLine(risk.OtherReplicas.Length == 0
                    ? $"  {risk.Topic}-{risk.Partition}: all records, because the partition has no other replica"
                    : $"  {risk.Topic}-{risk.Partition}: the records that are missing on {string.Join(" and ", risk.OtherReplicas)}");
            }

            writer.WriteLines(["", .. outcome]);
        });
    }

    private static IEnumerable<string> NextSteps(BrokerConfiguration node, string copy)
    {
        yield return $"Node {node.NodeId} is now the only voter. A copy of its previous metadata log is in {copy}.";
        yield return "Start this node, restart the brokers, and replace the lost nodes: see docs/operate/lost-majority.md.";
        yield return "Until then, partitions with fewer replicas than min.insync.replicas refuse writes.";
    }
}
