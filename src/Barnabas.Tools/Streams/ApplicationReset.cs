using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Operations.Offsets;
using Barnabas.Tools.Groups;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Streams;

/// <summary>
/// Resets one application: removes the members of its group, commits new offsets, and deletes its internal topics. A step that fails ends the reset, and
/// every argument is checked before the first change. Owned by one run.
/// </summary>
/// <param name="flags">The tool.</param>
/// <param name="run">The run.</param>
/// <param name="admin">The client.</param>
/// <param name="application">The application id, which is also the name of its group.</param>
/// <param name="properties">The user's client properties. Those of consumers decide where partitions end, and where a shift starts.</param>
internal sealed class ApplicationReset(StreamsResetTool flags, Invocation run, IAdminClient admin, string application, Dictionary<string, string> properties)
{
    private readonly string[] _input = StreamsResetTool.TopicsOf(run, flags.InputTopics);
    private readonly string[] _intermediate = StreamsResetTool.TopicsOf(run, flags.IntermediateTopics);
    private readonly bool _isDryRun = run.Has(flags.DryRun);
    private readonly Listing _actions = new("Actions", "Action", "Topic", "Partition", "Offset");

    public async Task<int> RunAsync()
    {
        var group = new ApplicationGroup(admin, application, run.Cancellation);
        bool hasMembers = await group.CheckAsync(mayRemove: run.Has(flags.Force)).ConfigureAwait(false);
        HashSet<string> existing = [.. (await admin.ListTopicsAsync(cancellation: run.Cancellation).ConfigureAwait(false)).Select(static topic => topic.Name)];
        string[]? chosen = run.Has(flags.InternalTopics) ? StreamsResetTool.TopicsOf(run, flags.InternalTopics) : null;
        string[] deleted = InternalTopics.ToDelete(application, existing, [.. _input, .. _intermediate], chosen);
        if (chosen is null && deleted.Length > 0)
        {
            deleted = await WithoutOtherApplicationsAsync(deleted).ConfigureAwait(false);
        }

        var plan = await PlanAsync(existing).ConfigureAwait(false);
        if (hasMembers)
        {
            Tell($"Force deleting all active members in the group: {application}");
            if (!_isDryRun)
            {
                await group.RemoveMembersAsync().ConfigureAwait(false);
            }
        }

        if (_isDryRun)
        {
            Tell("----Dry run displays the actions which will be performed when running Streams Reset Tool----");
        }

        bool areAllFound = ShowTopics(existing);
        await CommitAsync(plan).ConfigureAwait(false);
        Tell($"Deleting {(chosen is null ? "inferred" : "specified")} internal topics {ListOf(deleted)}");
        await DeleteAsync([.. deleted.Distinct()]).ConfigureAwait(false);
        if (run.Results.Form == OutputForm.Json)
        {
            run.Results.Show(_actions, static _ => { });
        }

        return areAllFound ? 0 : ToolRunner.Failure;
    }

    private static string ListOf(string[] topics) => $"[{string.Join(", ", topics)}]";

    /// <summary>Leaves out the topics that may belong to an application such as billing-v2, in a reset of billing, and names them.</summary>
    private async Task<string[]> WithoutOtherApplicationsAsync(string[] inferred)
    {
        var groups = await admin.ListGroupsAsync(cancellation: run.Cancellation).ConfigureAwait(false);
        string[] ids = [.. groups.Select(static group => group.GroupId)];
        var byOwner = inferred.ToLookup(topic => InternalTopics.OwnerOf(topic, application, ids));
        foreach (var others in byOwner.Where(topics => topics.Key != application))
        {
            run.Context.Error.WriteLine($"Keeping {ListOf([.. others])}, which may be the state of the application {others.Key}. "
                + $"If a topic belongs to {application}, name it with --internal-topics.");
            foreach (string topic in others)
            {
                _actions.Add("keep", topic, null, null);
            }
        }

        return [.. byOwner[application]];
    }

    private async Task<Plan> PlanAsync(HashSet<string> existing)
    {
        var given = properties.Where(static pair => pair.Key is "isolation.level" or "auto.offset.reset");
        var consumer = ConsumerOptions.FromProperties([new("isolation.level", "read_uncommitted"), .. given], run.Context.Logging);
        var offsets = new OffsetLookup(admin, new ListOffsetsOptions { IsolationLevel = consumer.IsolationLevel }, run.Cancellation);
        var scenario = new InputOffsets(flags, run, offsets, application, consumer.AutoOffsetReset);
        var input = await scenario.PlanAsync(await PartitionsAsync(_input.Intersect(existing)).ConfigureAwait(false)).ConfigureAwait(false);
        TopicPartition[] intermediate = await PartitionsAsync(_intermediate.Except(_input).Intersect(existing)).ConfigureAwait(false);
        return new Plan(input, scenario.Remarks, await offsets.FindAsync(intermediate, OffsetSpec.Latest).ConfigureAwait(false));
    }

    private async Task<TopicPartition[]> PartitionsAsync(IEnumerable<string> topics) =>
        [.. Sorted(await PartitionArguments.FindAsync(admin, [.. topics], new CallOptions(), run.Cancellation).ConfigureAwait(false))];

    private static IEnumerable<TopicPartition> Sorted(IEnumerable<TopicPartition> partitions) =>
        partitions.OrderBy(static partition => partition.Topic, StringComparer.Ordinal).ThenBy(static partition => partition.Partition);

    /// <returns>Whether all input and intermediate topics exist.</returns>
    private bool ShowTopics(HashSet<string> existing)
    {
        if (_input.Length + _intermediate.Length == 0)
        {
            Tell("No input or intermediate topics specified. Skipping seek.");
        }

        if (_input.Length > 0)
        {
            Tell($"Reset-offsets for input topics {ListOf(_input)}");
        }

        if (_intermediate.Length > 0)
        {
            Tell($"Seek-to-end for intermediate topics {ListOf(_intermediate)}");
        }

        // The missing blank is in Apache Kafka's output too.
        foreach (var (kind, topics, label) in new[] { ("input", _input, "Topic: "), ("intermediate", _intermediate, "Topic:") })
        {
            if (topics.Where(topic => !existing.Contains(topic)).ToArray() is [_, ..] missing)
            {
                Tell($"Following {kind} topics are not found, skipping them");
                foreach (string topic in missing)
                {
                    Tell(label + topic);
                    _actions.Add("not found", topic, null, null);
                }
            }
        }

        return existing.IsSupersetOf([.. _input, .. _intermediate]);
    }

    private async Task CommitAsync(Plan plan)
    {
        if (plan.Input.Count > 0)
        {
            run.Results.Tell([$"Following input topics offsets will be reset to (for consumer group {application})", .. plan.Remarks]);
            foreach (var partition in Sorted(plan.Input.Keys))
            {
                Tell($"Topic: {partition.Topic} Partition: {partition.Partition} Offset: {plan.Input[partition]}");
                _actions.Add("reset", partition.Topic, partition.Partition, plan.Input[partition]);
            }
        }

        if (plan.Intermediate.Count > 0)
        {
            Tell($"Following intermediate topics offsets will be reset to end (for consumer group {application})");
            foreach (var partition in Sorted(plan.Intermediate.Keys))
            {
                Tell($"Topic: {partition.Topic}");
                _actions.Add("reset", partition.Topic, partition.Partition, plan.Intermediate[partition]);
            }
        }

        var offsets = plan.Input.Concat(plan.Intermediate).ToDictionary(static pair => pair.Key, static pair => new OffsetAndMetadata(pair.Value));
        if (offsets.Count == 0)
        {
            return;
        }

        if (!_isDryRun)
        {
            _ = (await admin.AlterConsumerGroupOffsetsAsync(application, offsets, cancellation: run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
        }

        Tell("Done.");
    }

    private async Task DeleteAsync(string[] topics)
    {
        if (!_isDryRun && topics.Length > 0)
        {
            var outcomes = await admin.DeleteTopicsAsync(topics, cancellation: run.Cancellation).ConfigureAwait(false);
            if (!outcomes.AllSucceeded)
            {
                throw new ToolException([.. outcomes.Failures.Select(static pair => $"ERROR: deleting topic {pair.Key}: {pair.Value.Message}")]);
            }
        }

        Array.ForEach(topics, topic => _actions.Add("delete", topic, null, null));
        Tell("Done.");
    }

    private void Tell(string line) => run.Results.Tell(line);

    private sealed record Plan(Dictionary<TopicPartition, long> Input, IReadOnlyList<string> Remarks, Dictionary<TopicPartition, long> Intermediate);
}
