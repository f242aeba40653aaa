using System.CommandLine;
using Barnabas.Metadata.Balancing;
using Barnabas.Operations.Balancing;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Balancing;

/// <summary><c>barnabas drain</c>: cordons a broker or one of its log directories, and moves all replicas away.</summary>
internal sealed class DrainTool : Tool
{
    internal override string Name => "drain";

    internal override string Summary => "Moves all replicas off a broker or a disk.";

    internal override string[] Examples =>
        ["--bootstrap-server localhost:9092 --broker 4", "--bootstrap-server localhost:9092 --broker 4 --log-dir /disk-2/kafka"];

    internal override IEnumerable<Option> Options => [Broker, Directory, Unregister, DryRun, Throttle, .. Connection.All];

    private Connection Connection { get; } = Connection.ForChanging();

    private Option<int?> Broker { get; } = Flags.Number("--broker", "id", "The broker to empty. It may be down.");

    private Option<string?> Directory { get; } = Flags.Text("--log-dir", "path", "Empties only this log directory of the broker.");

    private Option<bool> Unregister { get; } = Flags.Switch("--unregister", "Also unregisters the broker, which must have stopped for good.");

    private Option<bool> DryRun { get; } = Flags.Switch("--dry-run", "Prints the plan, and changes nothing.");

    private Option<string?> Throttle { get; } = Units.ThrottleFlag();

    internal override async Task<int> RunAsync(Invocation run)
    {
        int id = run.Require(Broker);
        long? throttle = Units.Rate(run, Throttle);
        if (run.Has(Unregister))
        {
            run.Refuse(Unregister.Name, Directory);
        }

        await using var work = await BalanceRun.OpenAsync(run, Connection).ConfigureAwait(false);
        ClusterSnapshot cluster = await work.MeasureAsync().ConfigureAwait(false);
        if (run.Has(Unregister) && cluster.IsUp(id))
        {
            throw new ToolException($"Broker {id} is running. Drain it without {Unregister.Name}, stop it, and then run this again.");
        }

        // Older clusters do not list a broker that is down and empty.
        Drain drain = run.Has(Unregister) ? new Drain(id) : Drain.Find(cluster, id, run.Get(Directory));
        string? path = drain.Directory;
        Goals goals = drain.GoalsIn(cluster, throttle);
        BalancePlan plan = PlanReport.Show(run, cluster, goals);
        if (run.Has(DryRun))
        {
            return plan.Refusals.Count == 0
                ? 0
                : throw new ToolException(["Not everything can be done:", .. BalanceText.Few(plan.Refusals)]);
        }

        var (warning, metadataDirectory) = await drain.PrepareAsync(work, cluster, plan).ConfigureAwait(false);

        // Said first, because the cordon also stays if the drain fails or is interrupted.
        string subject = path is null ? $"Broker {id}" : $"{path} of broker {id}";
        string lifting = $"barnabas configs --alter --entity-type brokers --entity-name {id} --delete-config {Drain.Cordon}";
        run.Results.Tell(warning ?? $"{subject} stays cordoned until: {lifting}");
        await work.ExecuteAsync(cluster, goals).ConfigureAwait(false);
        run.Results.Tell($"{subject} has no replicas left.");
        if (path is null)
        {
            await RetireAsync(run, work, id).ConfigureAwait(false);
        }
        else if (metadataDirectory == path)
        {
            run.Results.Tell(
                "It still holds the metadata log. While the node is stopped, move __cluster_metadata-0 and meta.properties "
                + "to a new directory, and set metadata.log.dir to that.");
        }

        return 0;
    }

    private async Task RetireAsync(Invocation run, BalanceRun work, int id)
    {
        var quorum = await StopCheck.QuorumAsync(work.Admin, run.Cancellation).ConfigureAwait(false);
        if (quorum?.Voters.Any(voter => voter.Id == id) == true)
        {
            run.Results.Tell(
                $"Node {id} is still a voter of the metadata quorum. Add another controller, and remove this one with "
                + "'barnabas metadata-quorum remove-controller'.");
        }

        if (quorum is null)
        {
            run.Results.Tell("It can be stopped. A cluster on ZooKeeper needs no unregistering.");
        }
        else if (run.Has(Unregister))
        {
            await work.Admin.UnregisterBrokerAsync(id, null, run.Cancellation).ConfigureAwait(false);
            run.Results.Tell($"Broker {id} is unregistered. A new broker with this id inherits its dynamic settings, such as {Drain.Cordon}.");
        }
        else
        {
            run.Results.Tell($"To retire it, stop it, and run this again with {Unregister.Name}.");
        }
    }
}
