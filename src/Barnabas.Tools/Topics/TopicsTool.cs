using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Tools.Balancing;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics.Verbs;

namespace Barnabas.Tools.Topics;

/// <summary><c>kafka-topics</c>: creates, lists, describes, alters and deletes topics.</summary>
internal sealed class TopicsTool : Tool
{
    internal override string Name => "topics";

    internal override string Summary => "Creates, lists, describes, alters and deletes topics.";

    internal override string[] Examples =>
    [
        "create orders -p 6 --set retention=7d",
        "list",
        "--bootstrap-server localhost:9092 --create --topic orders --partitions 3",
        "--bootstrap-server localhost:9092 --describe --topic orders",
    ];

    internal override IEnumerable<Option> Options =>
    [
        List, Create, Describe, Alter, Delete, Topic, TopicId, Partitions, ReplicationFactor, ReplicaAssignment, Configs, DeleteConfigs, IfNotExists, IfExists,
        UnderReplicated, Unavailable, UnderMinIsr, AtMinIsr, WithOverrides, ExcludeInternal, PartitionsPerAnswer, MinIsr, Throttle, .. Connection.All,
    ];

    internal override IEnumerable<Tool> Verbs =>
        [new CreateTopicVerb(), new ListTopicsVerb(), new DescribeTopicVerb(), new SetTopicVerb(), new EmptyTopicVerb(), new DeleteTopicVerb()];

    internal Connection Connection { get; } = new();

    internal Option<bool> Create { get; } = Flags.Switch("--create", "Creates a topic.");

    internal Option<bool> List { get; } = Flags.Switch("--list", "Lists the topics.");

    internal Option<bool> Describe { get; } = Flags.Switch("--describe", "Describes topics: partitions, leaders, replicas, configuration.");

    internal Option<bool> Alter { get; } = Flags.Switch("--alter", "Adds partitions to topics, or changes their replication factor; configurations are changed with kafka-configs.");

    internal Option<bool> Delete { get; } = Flags.Switch("--delete", "Deletes topics and their records.");

    internal Option<string?> Topic { get; } =
        Flags.Text("--topic", "topic", "The topic; except with --create, also a comma-separated list of regular expressions.");

    internal Option<string?> TopicId { get; } = Flags.Text("--topic-id", "id", "The topic to describe, by its id.");

    internal Option<int?> Partitions { get; } = Flags.Number("--partitions", "n", "How many partitions (default: the cluster's). Keys go to other partitions when a topic grows.");

    internal Option<int?> ReplicationFactor { get; } = Flags.Number("--replication-factor", "n", "How many replicas a partition has (default: the cluster's).");

    internal Option<string?> ReplicaAssignment { get; } = Flags.Text("--replica-assignment", "0:1,1:2,…", "Brokers of each partition, the preferred leader first: colons between brokers, commas between partitions.");

    internal Option<string[]> Configs { get; } = Flags.Texts("--config", "key=value", "A configuration of the new topic, by Kafka's name; may be given several times.");

    internal Option<string[]> DeleteConfigs { get; } = Flags.Texts("--delete-config", "key", "No longer supported, as in Kafka since 4.0: use kafka-configs.");

    internal Option<bool> IfNotExists { get; } = Flags.Switch("--if-not-exists", "With --create: no error if the topic exists.");

    internal Option<bool> IfExists { get; } = Flags.Switch("--if-exists", "With --alter, --delete, --describe: no error if the topic does not exist.");

    internal Option<bool> UnderReplicated { get; } = Flags.Switch("--under-replicated-partitions", "Describes only partitions with replicas that are not in sync.");

    internal Option<bool> Unavailable { get; } = Flags.Switch("--unavailable-partitions", "Describes only partitions without a live leader.");

    internal Option<bool> UnderMinIsr { get; } = Flags.Switch("--under-min-isr-partitions", "Describes only partitions with fewer replicas in sync than min.insync.replicas.");

    internal Option<bool> AtMinIsr { get; } = Flags.Switch("--at-min-isr-partitions", "Describes only partitions with exactly min.insync.replicas in sync.");

    internal Option<bool> WithOverrides { get; } = Flags.Switch("--topics-with-overrides", "Describes only topics whose configuration differs from the defaults.");

    internal Option<bool> ExcludeInternal { get; } = Flags.Switch("--exclude-internal", "Excludes internal topics from lists, descriptions and changes of the replication factor.");

    internal Option<int?> PartitionsPerAnswer { get; } = Flags.Number("--partition-size-limit-per-response", "n", "The maximum number of partitions in one response.");

    internal Option<int?> MinIsr { get; } = Flags.Number(
        "--min-insync-replicas", "n", "With --alter --replication-factor: also sets this (default: 2 for internal topics with three replicas or more).");

    internal Option<string?> Throttle { get; } = Units.ThrottleFlag();

    internal override async Task<int> RunAsync(Invocation run)
    {
        Check(run);
        if (ChangesFactor(run))
        {
            await FactorChange.RunAsync(this, run).ConfigureAwait(false);
            return 0;
        }

        try
        {
            await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
            if (run.Has(Create))
            {
                await new TopicChanges(this, run, admin).CreateAsync().ConfigureAwait(false);
            }
            else if (run.Has(Alter))
            {
                await new TopicChanges(this, run, admin).AlterAsync().ConfigureAwait(false);
            }
            else if (run.Has(Delete))
            {
                await new TopicChanges(this, run, admin).DeleteAsync().ConfigureAwait(false);
            }
            else if (run.Has(Describe))
            {
                await new TopicReport(this, run, admin).ShowAsync().ConfigureAwait(false);
            }
            else
            {
                await ListAsync(run, admin).ConfigureAwait(false);
            }

            return 0;
        }
        catch (Exception e) when (e is TopicException or KafkaException)
        {
            // Kafka's tool writes this to standard output, where scripts look for it. It would break a JSON document, though.
            (run.Results.Form == OutputForm.Json ? run.Context.Error : run.Out).WriteLine($"Error while executing topic command : {e.Message}");
            return ToolRunner.Failure;
        }
    }

    private async Task ListAsync(Invocation run, AdminClient admin)
    {
        var topics = await TopicSelection.FindAsync(admin, run.Get(Topic), run.Has(ExcludeInternal), run.Cancellation).ConfigureAwait(false);
        var listing = new Listing("Topics", "Name");
        foreach (string topic in topics)
        {
            listing.Add(topic);
        }

        run.Results.Show(listing, writer => writer.WriteLines(topics));
    }

    private bool ChangesFactor(Invocation run) => run.Has(Alter) && run.Has(ReplicationFactor);

    private void Check(Invocation run)
    {
        run.RequireOneOf(List, Create, Describe, Alter, Delete);
        string action = new[] { List, Create, Describe, Alter, Delete }.First(run.Has).Name;
        if (run.Has(DeleteConfigs))
        {
            run.Context.Error.WriteLine("delete-config option is no longer supported and deprecated since version 4.0. The config will be fully removed in future releases.");
        }

        if (!run.Has(List) && !run.Has(Describe))
        {
            _ = run.Require(Topic);
        }

        if (run.Has(Alter))
        {
            if (run.Has(Configs))
            {
                throw new UsageException("--config cannot be used with --alter: kafka-configs changes the configuration of a topic that exists.");
            }

            _ = run.Require(ChangesFactor(run) ? ReplicationFactor : Partitions);
        }

        if (ChangesFactor(run))
        {
            run.Refuse($"{action} {ReplicationFactor.Name}", Partitions, ReplicaAssignment);
        }
        else
        {
            run.Refuse(action, MinIsr, Throttle);
            Allow(run, action, ExcludeInternal, List, Describe);
        }

        Allow(run, action, Configs, Create);
        Allow(run, action, Partitions, Create, Alter);
        Allow(run, action, ReplicationFactor, Create, Alter);
        Allow(run, action, ReplicaAssignment, Create, Alter);
        Allow(run, action, IfNotExists, Create);
        Allow(run, action, IfExists, Alter, Delete, Describe);
        if (run.Has(Create) && run.Has(ReplicaAssignment))
        {
            run.Refuse(ReplicaAssignment.Name, Partitions, ReplicationFactor);
        }

        Option[] reports = [UnderReplicated, Unavailable, UnderMinIsr, AtMinIsr, WithOverrides];
        foreach (var report in reports)
        {
            Allow(run, action, report, Describe);
        }

        if (reports.Count(run.Has) > 1)
        {
            throw new UsageException($"Only one of {string.Join(", ", reports.Where(run.Has).Select(static report => report.Name))} can be used.");
        }
    }

    private static void Allow(Invocation run, string action, Option option, params Option[] actions)
    {
        if (!actions.Any(run.Has))
        {
            run.Refuse(action, option);
        }
    }
}
