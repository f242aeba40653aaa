using System.Collections.Immutable;
using System.CommandLine;
using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Replicas;

/// <summary><c>kafka-reassign-partitions</c>: moves partitions to other brokers, and replicas to other log directories.</summary>
internal sealed class ReassignPartitionsTool : Tool
{
    internal override string Name => "reassign-partitions";

    internal override string Summary => "Moves partitions to other brokers, and replicas to other log directories.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --generate --topics-to-move-json-file topics.json --broker-list 1,2,3",
        "--bootstrap-server localhost:9092 --execute --reassignment-json-file moves.json --throttle 10000000",
    ];

    internal override IEnumerable<Option> Options =>
    [
        Generate, Execute, Verify, Cancel, List, TopicsFile, BrokerList, DisableRackAware, MovesFile, Additional, Throttle, DirectoryThrottle, Timeout, KeepFactor, PreserveThrottles,
        .. Connection.WithControllers,
    ];

    private Connection Connection { get; } = new();

    private Option<bool> Generate { get; } = Flags.Switch("--generate", "Proposes how to spread topics over brokers, and changes nothing.");

    private Option<bool> Execute { get; } = Flags.Switch("--execute", "Starts the moves in --reassignment-json-file.");

    private Option<bool> Verify { get; } = Flags.Switch("--verify", "Shows the progress of the moves in --reassignment-json-file, and removes the throttle once none is active.");

    private Option<bool> Cancel { get; } = Flags.Switch("--cancel", "Cancels the moves in --reassignment-json-file.");

    private Option<bool> List { get; } = Flags.Switch("--list", "Lists the partitions that are moving.");

    private Option<string?> TopicsFile { get; } = Flags.Text("--topics-to-move-json-file", "file", """The topics for --generate: {"version":1, "topics":[{"topic":"orders"}]}.""");

    private Option<string?> BrokerList { get; } = Flags.Text("--broker-list", "1,2,3", "The brokers that --generate spreads the topics over.");

    private Option<bool> DisableRackAware { get; } = Flags.Switch("--disable-rack-aware", "Lets --generate put several replicas of a partition into the same rack.");

    private Option<string?> MovesFile { get; } = Flags.Text(
        "--reassignment-json-file", "file", """The moves, as --generate prints them: {"version":1, "partitions":[{"topic":"orders", "partition":0, "replicas":[1,2]}]}.""");

    private Option<bool> Additional { get; } = Flags.Switch("--additional", "Starts the moves even if others are in progress, or changes their throttle.");

    private Option<long?> Throttle { get; } = Flags.LongNumber("--throttle", "bytes/s", "The rate limit of each broker for moves between brokers.");

    private Option<long?> DirectoryThrottle { get; } = Flags.LongNumber("--replica-alter-log-dirs-throttle", "bytes/s", "The rate limit of each broker for moves between its log directories.");

    private Option<long?> Timeout { get; } = Flags.LongNumber("--timeout", "ms", "How long to wait until moves between log directories can start; 10000 by default.");

    private Option<bool> KeepFactor { get; } = Flags.Switch("--disallow-replication-factor-change", "Refuses moves that change the number of replicas.");

    private Option<bool> PreserveThrottles { get; } = Flags.Switch("--preserve-throttles", "Leaves the throttles as they are.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        Option[] actions = [Generate, Execute, Verify, Cancel, List];
        if (actions.Count(run.Has) != 1)
        {
            throw new UsageException($"Command must include exactly one action: {string.Join(", ", actions.Select(static action => action.Name))}");
        }

        Option action = actions.Single(run.Has);
        Option[] others = [.. Options.Except([action, .. Connection.All, .. AllowedWith(action)])];
        run.Refuse(action.Name, others);
        long timeoutMs = run.Get(Timeout) ?? 10_000;
        if (action == Generate)
        {
            string[] topics = ReassignmentJson.LoadTopics(TopicsFile.Name, run.Require(TopicsFile));
            int[] brokers = BrokersOf(run.Require(BrokerList));
            await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
            return await new ReassignmentProposal(run, admin).ShowAsync(topics, brokers, !run.Get(DisableRackAware)).ConfigureAwait(false);
        }

        if (action == List)
        {
            await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
            return await ListAsync(run, admin).ConfigureAwait(false);
        }

        var plan = ReassignmentJson.LoadPlan(MovesFile.Name, run.Require(MovesFile));
        await using var cluster = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        var moves = new ReassignmentRun(run, cluster, plan);
        return action == Verify ? await moves.VerifyAsync(run.Get(PreserveThrottles)).ConfigureAwait(false)
            : action == Cancel ? await moves.CancelAsync(run.Get(PreserveThrottles), timeoutMs).ConfigureAwait(false)
            : await moves.ExecuteAsync(run.Get(Additional), !run.Get(KeepFactor), run.Get(Throttle), run.Get(DirectoryThrottle), timeoutMs).ConfigureAwait(false);
    }

    private static async Task<int> ListAsync(Invocation run, AdminClient admin)
    {
        var moving = (await admin.ListPartitionReassignmentsAsync(null, null, run.Cancellation).ConfigureAwait(false))
            .OrderBy(static pair => pair.Key.Topic, StringComparer.Ordinal).ThenBy(static pair => pair.Key.Partition).ToArray();
        var listing = new Listing("Partitions that are moving", "Topic", "Partition", "Replicas", "Adding", "Removing");
        foreach (var (partition, move) in moving)
        {
            listing.Add(partition.Topic, partition.Partition, move.Replicas, move.Adding, move.Removing);
        }

        run.Results.Show(listing, writer =>
        {
            writer.WriteLine(moving.Length == 0 ? "No partition reassignments found." : "Current partition reassignments:");
            foreach (var (partition, move) in moving)
            {
                writer.WriteLine($"{partition}: replicas: {string.Join(',', move.Replicas)}.{Part("adding", move.Adding)}{Part("removing", move.Removing)}");
            }
        });
        return 0;
    }

    private static string Part(string name, ImmutableArray<int> brokers) => brokers.IsEmpty ? "" : $" {name}: {string.Join(',', brokers)}.";

    private IEnumerable<Option> AllowedWith(Option action) =>
        action == Generate ? [TopicsFile, BrokerList, DisableRackAware]
        : action == Execute ? [MovesFile, Additional, Throttle, DirectoryThrottle, Timeout, KeepFactor]
        : action == Verify ? [MovesFile, PreserveThrottles]
        : action == Cancel ? [MovesFile, PreserveThrottles, Timeout, Connection.BootstrapController]
        : [Connection.BootstrapController];

    private int[] BrokersOf(string list)
    {
        int[] brokers = [.. list.Split(',', StringSplitOptions.TrimEntries).Select(text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int broker)
            ? broker
            : throw new UsageException($"{BrokerList.Name} has '{text}', which is not the id of a broker."))];
        int[] twice = [.. brokers.CountBy(static broker => broker).Where(static pair => pair.Value > 1).Select(static pair => pair.Key)];
        return twice.Length == 0 ? brokers : throw new ToolException($"Broker list contains duplicate entries: [{string.Join(", ", twice)}]");
    }
}
