using System.Collections.Immutable;
using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Topics;

/// <summary>Creates and deletes topics and adds partitions. Owned by one run.</summary>
internal sealed class TopicChanges(TopicsTool flags, Invocation run, IAdminClient admin)
{
    public async Task CreateAsync()
    {
        string name = run.Require(flags.Topic);
        int? partitions = run.Get(flags.Partitions);
        int? replicas = run.Get(flags.ReplicationFactor);
        if (name.AsSpan().IndexOfAny('.', '_') >= 0)
        {
            run.Results.Tell("WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. To avoid issues it is best to use either, but not both.");
        }

        if (replicas is < 1 or > short.MaxValue)
        {
            throw new TopicException($"The replication factor must be between 1 and {short.MaxValue} inclusive");
        }

        if (partitions < 1)
        {
            throw new TopicException("The partitions must be greater than 0");
        }

        var topic = new NewTopic(name, partitions, (short?)replicas)
        {
            Assignments = Assignments(),
            Configs = run.All(flags.Configs).Select(Config).Aggregate(ImmutableDictionary<string, string>.Empty, static (all, pair) => all.SetItem(pair.Key, pair.Value)),
        };
        var outcome = (await admin.CreateTopicsAsync([topic], cancellation: run.Cancellation).ConfigureAwait(false))[name];
        if (outcome.IsSuccess)
        {
            run.Results.Tell($"Created topic {name}.");
        }
        else if (outcome.Error.Code != ErrorCode.TopicAlreadyExists || !run.Has(flags.IfNotExists))
        {
            throw outcome.Error;
        }
    }

    public async Task AlterAsync()
    {
        string[] topics = await ExistingAsync().ConfigureAwait(false);
        if (topics.Length == 0)
        {
            return;
        }

        int partitions = run.Require(flags.Partitions);
        var assignments = Assignments();
        var described = (await admin.DescribeTopicsAsync(topics, cancellation: run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
        var growths = topics.ToDictionary(
            static topic => topic,
            topic => new NewPartitions(partitions) { NewAssignments = [.. assignments.Skip(described[topic].Partitions.Length)] });
        ThrowFirst(await admin.CreatePartitionsAsync(growths, cancellation: run.Cancellation).ConfigureAwait(false));
    }

    public async Task DeleteAsync()
    {
        string[] topics = WithoutClusterTopics(await ExistingAsync().ConfigureAwait(false));
        if (topics.Length > 0)
        {
            var outcomes = await admin.DeleteTopicsAsync(topics, cancellation: run.Cancellation).ConfigureAwait(false);
            if (run.Results.Form == OutputForm.Table)
            {
                run.Results.Tell(topics.Where(topic => outcomes[topic].IsSuccess).Select(static topic => $"Deleted topic {topic}."));
            }

            ThrowFirst(outcomes);
        }
    }

    private static void ThrowFirst(Outcomes<string, Done> outcomes)
    {
        foreach (var (_, error) in outcomes.Failures)
        {
            throw new KafkaException(error.Code, error.Message, error);
        }
    }

    private static KeyValuePair<string, string> Config(string text)
    {
        int equals = text.IndexOf('=');
        string value = equals < 0 ? "" : text[(equals + 1)..].Trim();
        return equals > 0 && value.Length > 0
            ? new(text[..equals].Trim(), value)
            : throw new TopicException("requirement failed: Invalid topic config: all configs to be added must be in the format \"key=val\".");
    }

    private async Task<string[]> ExistingAsync()
    {
        string expression = run.Require(flags.Topic);
        string wanted = TopicSelection.WithLiteralNames(expression);
        string[] topics = await TopicSelection.FindAsync(admin, wanted, excludeInternal: false, run.Cancellation).ConfigureAwait(false);
        return topics.Length > 0 || run.Has(flags.IfExists) ? topics : throw new TopicException($"Topic '{expression}' does not exist as expected");
    }

    /// <summary>Leaves out the topics that the cluster depends on, such as the schema registry's, unless the user has named them.</summary>
    private string[] WithoutClusterTopics(string[] matching)
    {
        var named = TopicSelection.NamesIn(run.Require(flags.Topic));
        string[] kept = [.. matching.Except(named).Where(static topic => InternalTopic.WarningFor(topic) is not null)];
        foreach (string topic in kept)
        {
            run.Context.Error.WriteLine($"Keeping {topic}, which is deleted only by its name. {InternalTopic.WarningFor(topic)}");
        }

        return kept.Length == 0 || kept.Length < matching.Length || run.Has(flags.IfExists)
            ? [.. matching.Except(kept)]
            : throw new TopicException($"Topic '{run.Require(flags.Topic)}' matches no topic that a pattern may delete");
    }

    private ImmutableArray<ImmutableArray<int>> Assignments()
    {
        if (run.Get(flags.ReplicaAssignment) is not { Length: > 0 } text)
        {
            return [];
        }

        List<ImmutableArray<int>> partitions = [];
        foreach (string partition in text.Split(','))
        {
            int[] brokers = [.. partition.Split(':').Select(BrokerOf)];
            if (brokers.Distinct().Count() != brokers.Length)
            {
                throw new TopicException($"Partition replica lists may not contain duplicate entries: {string.Join(',', brokers.GroupBy(static id => id).Where(static group => group.Count() > 1).Select(static group => group.Key))}");
            }

            if (partitions.Count > 0 && partitions[0].Length != brokers.Length)
            {
                throw new TopicException($"Partition {partitions.Count} has different replication factor: [{string.Join(", ", brokers)}]");
            }

            partitions.Add([.. brokers]);
        }

        return [.. partitions];

        int BrokerOf(string id) => int.TryParse(id.Trim(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int number)
            ? number
            : throw new TopicException($"--replica-assignment is '{text}': '{id}' is not the number of a broker");
    }
}
